import assert from "node:assert/strict";
import { Gate } from "../../../../operations/health/gate.ts";
import { fewestApiServers } from "../../support/judge.ts";
import { openRig, type Rig } from "./operations-rig.ts";

describe("the gate on nodes of the lab", () => {
  let rig: Rig;
  afterEach(() => rig.close());
  const wrongFlag = { cluster: { apiServer: { extraArgs: { "oidc-issuer-url": "http://login.example.net" } } } };
  const hasEndpoint = () => rig.lab.talos.clusters.hasApi(rig.machineOf("node11").active?.clusterId ?? "");

  for (const suffixes of [
    [11, 12, 13, 21],
    [11, 21],
  ]) {
    it(`reverts a flag that has taken the endpoint down, with ${suffixes.length - 1} control planes`, async () => {
      rig = await openRig("v1.13.9", suffixes);
      await assert.rejects(rig.change("node11", wrongFlag), /the API server on node11 is not ready/);
      assert.equal(hasEndpoint(), false);
      await assert.rejects(rig.change(`node${suffixes[1]}`, wrongFlag), /was not changed/);
      await rig.change("node11");
      assert.equal(hasEndpoint(), true);
    });
  }

  for (const [section, what] of [
    ["controllerManager", "controller manager"],
    ["scheduler", "scheduler"],
  ] as const) {
    it(`stops a typo in a flag of the ${what} at the first control plane`, async () => {
      rig = await openRig("v1.13.9");
      const typo = { cluster: { [section]: { extraArgs: { "bind-adress": "::" } } } };
      await assert.rejects(
        rig.change("node12", typo),
        new RegExp(`the ${what} on node12 is not ready .*\\(CrashLoopBackOff\\)`),
      );
      await assert.rejects(rig.change("node13", typo), new RegExp(`node13 was not changed.*the ${what} on node12`));
      await rig.change("node12");
    });
  }

  it("stops a configuration that crashes the kubelet at the first node", async () => {
    rig = await openRig("v1.13.9");
    const machine = { kubelet: { extraConfig: { evictionSoft: { "memory.available": "1Gi" } } } };
    await assert.rejects(rig.change("node21", { machine }), /the kubelet on node21 is not healthy/);
    await assert.rejects(rig.change("node22", { machine }), /node22 was not changed.*node21/);
    await rig.change("node21");
  });

  it("reboots the next control plane only when the API server of the previous one serves", async () => {
    rig = await openRig("v1.13.9");
    const mark = rig.lab.world.state.records.length;
    const gate = new Gate(rig.options);
    for (const name of ["node12", "node13", "node11"]) {
      await gate.reboot(name);
      assert.ok(rig.lab.talos.apiServers.serves(rig.machineOf(name)), name);
    }
    assert.equal(fewestApiServers(rig.lab.world.state.records.slice(mark)), 2);
  });

  describe("with Talos 1.14, which never reboots to apply a configuration", () => {
    const machine = { files: [{ path: "/var/etc/motd", op: "create", permissions: 0o644, content: "hello" }] };
    const steps = () => rig.events("node.drain", "node.reboot", "node.uncordon");

    it("drains and reboots a node for changed files, and not for other settings", async () => {
      rig = await openRig("v1.14.1", [11, 21]);
      await rig.change("node21", { machine: { sysctls: { "vm.swappiness": "1" } } });
      assert.deepEqual(steps(), []);
      await rig.change("node21", { machine });
      assert.deepEqual(steps(), ["node.drain node21", "node.reboot node21", "node.uncordon node21"]);
    });

    it("makes up for the reboot after an interrupted run, once", async () => {
      rig = await openRig("v1.14.1", [11, 21]);
      const options = rig.optionsWith({ machine });
      await new Gate(options).before("node21");
      await rig.lab.talos.api.apply(rig.machineOf("node21"), await options.machineConfiguration("node21"));
      for (let run = 0; run < 2; run += 1) await new Gate(options).finishReboots();
      assert.deepEqual(rig.events("node.reboot", "node.uncordon"), ["node.reboot node21", "node.uncordon node21"]);
    });
  });
});
