import assert from "node:assert/strict";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import { Gate } from "../../../../src/operations/gate/gate.ts";
import { NodeChanges } from "../../../../src/operations/gate/node-changes.ts";
import { describeCause, diagnoseUplink } from "../../../../src/operations/observed/node-causes.ts";
import { address } from "./helpers.ts";
import { openRig, type Rig } from "./operations-rig.ts";

describe("the servers that a node reaches", () => {
  let rig: Rig;
  const [right, wrong] = [address(1), address(2)];
  beforeEach(async () => {
    rig = await openRig("v1.13.9", [11, 21]);
    rig.lab.talos.api.part.deadServers = [wrong];
  });
  afterEach(() => rig.close());

  const gateway = (gateway: string) => ({
    network: { interfaces: [{ deviceSelector: { physical: true }, routes: [{ network: "::/0", gateway }] }] },
  });
  const nameServer = (server: string) => ({ network: { nameservers: [server] } });
  const timeServer = (server: string) => ({ time: { servers: [server] } });
  const change = (machine: object) => rig.change("node21", { machine });
  const hashes = () => [rig.machineOf("node21").active?.hash, rig.machineOf("node21").persisted?.hash];

  for (const [key, setting, server] of [
    ["network.gateways", gateway, "DNS server"],
    ["dnsServers", nameServer, "DNS server"],
    ["ntpServers", timeServer, "NTP server"],
  ] as const) {
    it(`undoes a typo in ${key} before any drain, and accepts the correction`, async () => {
      const before = hashes();
      // Talos 1.13 refuses to try this setting, because it needs a reboot.
      const env = { A: "b" };
      await assert.rejects(
        change({ ...setting(wrong), env }),
        new RegExp(
          `node21 was not changed: .*\`${key}\` has failed: it no longer reaches a ${server} .*settings again`,
        ),
      );
      assert.deepEqual(hashes(), before);
      assert.deepEqual(rig.events("node.cordon"), []);
      await change(setting(right));
      await rig.lab.world.clock.sleep(300_000);
      assert.ok(JSON.stringify(rig.machineOf("node21").active?.uplink).includes(right));
    });
  }

  it("notices a wrong gateway although DNS and time are in the node's network", async () => {
    const through = (router: string) => ({
      ...timeServer(right),
      network: { ...gateway(router).network, ...nameServer(right).network },
    });
    await change(through(right));
    await assert.rejects(
      change(through(wrong)),
      /no longer reaches a registry .*`requireReady: false` under `rollout`/,
    );
    await new NodeChanges({ ...rig.optionsWith({ machine: through(wrong) }), requireReady: false }).before("node21");
  });

  it("only warns in a site that has never reached a server", async () => {
    rig.lab.talos.api.part.withoutUplink = ["*"];
    await change(gateway(right));
    assert.match(rig.logged.join(), /cannot check the new `network.gateways`: .* reach no DNS server/);
  });

  it("keeps the route to a node that reaches no server", async () => {
    rig.lab.talos.api.part.withoutUplink = ["*"];
    const before = hashes();
    // Only the dry run gets a response.
    rig.lab.world.faults.add({ provider: "talosctl", operation: "apply-config", kind: "error", skip: 1 });
    await assert.rejects(change(gateway(wrong)), /the trial .* has failed: .*previous settings again/);
    assert.deepEqual(hashes(), before);
  });

  it("does not require the previous registry from a node that gets a mirror or a proxy", async () => {
    await change({
      ...nameServer(right),
      registries: { mirrors: { "ghcr.io": { endpoints: ["https://mirror.test"] } } },
    });
    await rig.change("node11", { machine: { ...nameServer(right), env: { https_proxy: "http://proxy.test" } } });
    assert.equal(rig.events("node.try").length, 2);
    assert.doesNotMatch(rig.calls.join("\n"), /image pull/);
  });

  it("tries nothing for other changes", async () => {
    await change({ sysctls: { "vm.swappiness": "1" } });
    assert.doesNotMatch(rig.calls.join("\n"), /--mode try|time --check|image pull/);
  });

  it("lets Talos undo a trial if the request for that does not arrive", async () => {
    const before = hashes();
    rig.lab.world.faults.add({ provider: "talosctl", operation: "apply-config", kind: "error", skip: 2 });
    await assert.rejects(change(gateway(wrong)), /it has its previous settings again/);
    assert.deepEqual(hashes(), before);
    assert.deepEqual(rig.events("node.configure"), []);
  });

  it("does not trust the trial of a killed run, even if a preview has stopped its timer", async () => {
    const options = rig.optionsWith({ machine: gateway(right) });
    await new NodeChanges(options).before("node21");
    rig.lab.talos.api.part.deadServers = [right];
    const next = await options.machineConfiguration("node21");
    await rig.lab.world.clock.hold(rig.lab.talos.api.apply(rig.machineOf("node21"), next, true));
    await assert.rejects(change(gateway(right)), /an interrupted run has tried; run `.* reboot luna node21`/);
    await new Gate(rig.options).reboot("node21");
    await assert.rejects(change(gateway(right)), /no longer reaches a DNS server/);
  });

  it("finds a ready node without DNS, and needs two requests for a healthy one", async () => {
    const node = { name: "node21", address: address(21) };
    const diagnose = () =>
      new LiveCluster(rig.options.cluster).connect().then(({ talosctl }) => diagnoseUplink(node, talosctl));
    assert.deepEqual(await diagnose(), []);
    assert.equal(rig.calls.length, 2);
    rig.lab.talos.api.part.withoutUplink = ["*"];
    assert.match((await diagnose()).map(describeCause).join(), /reaches no NTP server: lookup .*`dnsServers`/);
    await change(timeServer(right));
    assert.match((await diagnose()).map(describeCause).join(), /reaches no DNS server: .*`dnsServers`/);
  });
});
