import assert from "node:assert/strict";
import { diagnoseMachines } from "../../../../src/features/downstream/operations/machine-causes.ts";
import { Gate } from "../../../../src/operations/gate/gate.ts";
import { NodeChanges } from "../../../../src/operations/gate/node-changes.ts";
import { RepairFirst } from "../../../../src/operations/nodes/repair-first.ts";
import { readTalosCauses } from "../../../../src/operations/observed/platform/talos-causes.ts";
import { address } from "./helpers.ts";
import { openRig, type Rig } from "./operations-rig.ts";

describe("nodes that are broken before a run", () => {
  let rig: Rig;
  afterEach(() => rig.close());

  const ownTime = { machine: { time: { servers: [address(1)] } } };
  const crashing = { machine: { kubelet: { extraConfig: { evictionSoft: { "memory.available": "1Gi" } } } } };
  const repair = (patch: object) => new RepairFirst(rig.optionsWith(patch)).run("node11");

  async function bootWithoutTime(...names: string[]): Promise<void> {
    rig.lab.talos.api.part.deadServers = ["time.cloudflare.com"];
    for (const name of names) rig.lab.talos.api.machines.reboot(rig.machineOf(name), "power cut");
    await rig.lab.world.clock.sleep(120_000);
  }

  async function crashKubelets(...names: string[]): Promise<void> {
    for (const name of names)
      rig.lab.talos.api.patch(rig.machineOf(name), await rig.optionsWith(crashing).machineConfiguration(name));
    await rig.lab.world.clock.sleep(120_000);
  }

  it("names the missing time while it waits and when it fails, and the hint repairs the node", async () => {
    rig = await openRig("v1.13.9", [11, 21]);
    await bootWithoutTime();
    for (const name of ["node21", "node11"]) {
      const shown: string[] = [];
      await assert.rejects(
        new Gate({ ...rig.options, progress: (text) => void shown.push(text) }).reboot(name),
        /node21: it has no time: read udp .*i\/o timeout \(.*or set `ntpServers`\)/,
      );
      assert.match(shown.at(-1) ?? "", /node21: it has no time \(check that the node can reach its NTP servers/);
    }
    await repair(ownTime);
    await rig.change("node11", ownTime);
  });

  it("gives NTP servers to a cluster whose etcd waits for the time", async () => {
    rig = await openRig("v1.13.9", [11, 12, 13]);
    await bootWithoutTime("node11", "node12", "node13");
    await assert.rejects(rig.change("node11"), /no control plane has a healthy etcd member; node11: it has no time/);
    await repair(ownTime);
    await rig.change("node11", ownTime);
  });

  it("stores neither a wrong NTP server nor the trial of a killed run on a node without time", async () => {
    rig = await openRig("v1.13.9", [11, 21]);
    await bootWithoutTime("node21");
    const [{ api }, machine] = [rig.lab.talos, rig.machineOf("node21")];
    api.part.deadServers?.push(address(1));
    const { hash } = machine.persisted ?? assert.fail();
    const mark = "# Orrery is trying these network settings. The node has not stored them.\n";
    const tried = mark + (await rig.optionsWith(ownTime).machineConfiguration("node21"));
    await rig.lab.world.clock.hold(api.applyNow(machine, tried, 20_000));
    await assert.rejects(repair(ownTime), /has not repaired node21: .*it has its previous settings again/);
    assert.deepEqual(rig.calls.join().match(/--mode [\w-]+/g), ["--mode try", "--mode no-reboot"]);
    assert.deepEqual([machine.active?.hash, machine.persisted?.hash], [hash, hash]);
  });

  it("drains the only control plane although one request has failed", async () => {
    rig = await openRig("v1.13.9", [11]);
    rig.lab.world.faults.add({ provider: "kubectl", operation: "get", kind: "error", times: 1 });
    await new Gate({ ...rig.options, requireReady: false }).reboot("node11");
    assert.equal(rig.events("node.cordon")[0], "node.cordon node11");
  });

  it("names the cause for a machine of Cluster API", async () => {
    rig = await openRig("v1.13.9", [11, 21]);
    await bootWithoutTime("node21");
    const status = { addresses: [{ type: "InternalIP", address: address(21) }] };
    const answer = JSON.stringify({
      items: [{ metadata: { name: "media-x" }, spec: {}, status }],
      spec: { controlPlaneConfig: { controlplane: { talosVersion: "v1.13" } } },
      data: { talosconfig: btoa(await rig.options.cluster.talosconfig()) },
    });
    const [cause] = await diagnoseMachines(async () => answer, "media");
    assert.deepEqual([cause?.node, cause?.problem], ["media-x", "it has no time"]);
  });

  it("repairs several workers first, and undoes a change that does not help", async () => {
    rig = await openRig("v1.13.9", [11, 21, 22]);
    await crashKubelets("node21", "node22");
    const { hash } = rig.machineOf("node21").persisted ?? assert.fail();
    const useless = { machine: { ...crashing.machine, sysctls: { "vm.swappiness": "1" } } };
    await assert.rejects(repair(useless), /has not repaired node21, and was undone: .*kubelet/);
    assert.equal(rig.machineOf("node21").persisted?.hash, hash);
    await assert.rejects(
      repair({ machine: { ...crashing.machine, env: { A: "b" } } }),
      /is undone when its machine restarts/,
    );
    await repair({});
    await rig.change("node11");
  });

  it("does not repair a control plane that etcd needs for its quorum", async () => {
    rig = await openRig("v1.13.9", [11, 12, 13]);
    rig.lab.talos.api.machines.powerOff(rig.machineOf("node13").hardware.key);
    await crashKubelets("node12");
    const before = rig.events("node.configure", "node.reboot");
    await assert.rejects(repair({ machine: { env: { A: "b" } } }), /without node12 only 1 would be healthy/);
    await assert.rejects(rig.upgrade({ to: "v1.13.8" }).run(), /node13 does not answer/);
    assert.deepEqual(rig.events("node.configure", "node.reboot"), before);
  });

  for (const suffixes of [
    [11, 21],
    [11, 12, 13],
  ]) {
    it(`goes back from a patch release of Talos that stops the API server, with the nodes ${suffixes}`, async () => {
      rig = await openRig("v1.13.8", suffixes);
      rig.lab.talos.api.part.badReleases = ["v1.13.9"];
      await assert.rejects(rig.upgrade({ to: "v1.13.9" }).run(), /API server .* is the cause, set v1.13.8 again/);
      await rig.upgrade({}).run();
      for (const suffix of suffixes) assert.equal(rig.machineOf(`node${suffix}`).installed?.talosVersion, "v1.13.8");
    });
  }

  it("goes back from a patch release of Kubernetes that stops the only API server", async () => {
    rig = await openRig("v1.13.9", [11, 21]);
    rig.lab.talos.api.part.badReleases = ["v1.31.5"];
    await assert.rejects(rig.upgrade({ kubernetes: "1.31.5" }).run());
    assert.ok(!rig.lab.talos.apiServers.serves(rig.machineOf("node11")));
    await rig.upgrade({}).run();
    assert.ok(rig.lab.talos.apiServers.serves(rig.machineOf("node11")));
  });

  async function stopOnlyApiServer(talos = "v1.13.9"): Promise<void> {
    rig = await openRig(talos, [11, 21]);
    const server = rig.machineOf("node11").staticPods?.["kube-apiserver"] ?? assert.fail();
    server.readyAtMs = Number.MAX_SAFE_INTEGER;
  }

  it("changes the VM of the only control plane while its API server is down, but not that of a worker", async () => {
    await stopOnlyApiServer();
    const changes = new NodeChanges(rig.options);
    await assert.rejects(changes.beforeMachine("node21", { isDrained: true }), /cannot lose it now/);
    await changes.beforeMachine("node11", { isDrained: true });
    rig.lab.talos.api.machines.reboot(rig.machineOf("node11"), "more memory");
    await changes.after("node11");
    assert.deepEqual(rig.logged, ["node11 is not drained, because Kubernetes does not answer"]);
  });

  it("names a stopped API server as the cause, and reboots its node on request", async () => {
    await stopOnlyApiServer();
    const [cause] = await readTalosCauses(rig.options.cluster, () => false);
    assert.match(`${cause?.reason}: ${cause?.next}`, /kube-apiserver-node11 not ready.*more memory/);
    await new Gate(rig.options).reboot("node11");
  });

  it("starts no upgrade to another minor version while the only API server is down", async () => {
    await stopOnlyApiServer("v1.12.6");
    await assert.rejects(rig.upgrade({ to: "v1.13.9" }).run(), /the API server on node11 is down; repair it/);
    assert.deepEqual(rig.events("node.upgrade"), []);
  });

  it("upgrades a broken control plane before those that would wait for it", async () => {
    rig = await openRig("v1.13.8", [11, 12, 13]);
    const server = rig.machineOf("node13").staticPods?.["kube-apiserver"] ?? assert.fail();
    server.readyAtMs = Number.MAX_SAFE_INTEGER;
    await rig.upgrade({ to: "v1.13.9" }).run();
    assert.equal(rig.events("node.reboot")[0], "node.reboot node13");
  });

  it("skips no drain because an API server that runs cannot be reached", async () => {
    rig = await openRig("v1.13.8", [11]);
    const message = "Unable to connect to the server: dial tcp: i/o timeout";
    rig.lab.world.faults.add({ provider: "kubectl", operation: "get", kind: "error", message, times: 10_000 });
    await assert.rejects(
      rig.upgrade({ to: "v1.13.9" }).run(),
      /cannot lose it now.*`requireReady: false` under `rollout`/,
    );
    assert.deepEqual(rig.events("node.reboot", "node.upgrade"), []);
    rig.options.requireReady = false;
    await assert.rejects(rig.upgrade({ to: "v1.13.9" }).run(), /node11 was upgraded but is not healthy/);
  });
});
