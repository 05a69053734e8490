import assert from "node:assert/strict";
import { readWorkers, restartWorkers } from "../../../../src/features/backups/operations/restore/stale-workers.ts";
import { Reboot } from "../../../../src/features/hosts/operations/reboot.ts";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import { rebootNode } from "../../../../src/operations/gate/reboot-node.ts";
import { stopVm, stopWithTalos } from "../../../../src/operations/gate/stop-node.ts";
import { probeOwnMachine } from "../../../../src/operations/nodes/vms/first-boot.ts";
import { reinstall } from "../../../../src/operations/upgrade/reinstall.ts";
import { installerOf, openRig, type Rig } from "./operations-rig.ts";

describe("a node whose address another node has got", () => {
  let rig: Rig;
  beforeEach(async () => {
    rig = await openRig("v1.13.8", [11, 21, 22]);
  });
  afterEach(() => rig.close());

  const taken = /the machine at fd00:102::21 is the node node22, not node21; give each node its own address/;
  const changes = () => rig.events("node.cordon", "node.upgrade", "node.reboot");
  const withWorker = (work) =>
    new LiveCluster(rig.options.cluster).connect().then((tools) => work(rig.options.cluster.nodes[1], tools));

  function swapAddresses(): void {
    const [one, other] = ["node21", "node22"].map((name) => rig.machineOf(name).active);
    [one.addresses, other.addresses] = [other.addresses, one.addresses];
  }

  it("is neither drained nor rebooted, until it has its address again", async () => {
    swapAddresses();
    for (const restarts of [undefined, { vmOf: () => undefined }])
      await assert.rejects(new Reboot({ ...rig.options, restarts }).run("node21"), taken);
    await withWorker((node, tools) => assert.rejects(rebootNode(node, tools, { skipsGate: "etcd-is-full" }), taken));
    assert.deepEqual(changes(), []);
    swapAddresses();
    await new Reboot(rig.options).run("node21");
    assert.deepEqual(rig.events("node.reboot"), ["node.reboot node21"]);
  });

  it("stops an upgrade before its first change, and the installation on a reused machine", async () => {
    swapAddresses();
    await assert.rejects(rig.upgrade({ to: "v1.13.9" }).run(), taken);
    const system = { talos: "v1.13.9", installer: installerOf("v1.13.9") };
    await withWorker((node, tools) =>
      assert.rejects(reinstall([{ ...node, system, macAddresses: [] }], rig.options, tools), taken),
    );
    assert.deepEqual(changes(), []);
  });

  it("gets no system if that happens during an upgrade", async () => {
    const log = (message: string) => /^saved an etcd snapshot/.test(message) && swapAddresses();
    await assert.rejects(rig.upgrade({ to: "v1.13.9" }, { log }).run(), taken);
    assert.deepEqual(rig.events("node.upgrade"), ["node.upgrade node11"]);
  });

  it("gets no configuration from the provider, neither a changed one nor its first", async () => {
    const labeled = { machine: { nodeLabels: { tier: "web" } } };
    swapAddresses();
    await assert.rejects(rig.change("node21", labeled), /fd00:102::21 is the node node22; give that node its own/);
    await withWorker((node, { talosctl }) => assert.rejects(probeOwnMachine(node, talosctl), taken));
    swapAddresses();
    await rig.change("node21", labeled);
    assert.equal((await withWorker((node, { talosctl }) => probeOwnMachine(node, talosctl))).kind, "running");
  });

  it("passes no request that stops or changes a node on to the other one", () =>
    withWorker(async (node, { talosctl }) => {
      swapAddresses();
      const requests = `apply-config --mode auto --file a, bootstrap, etcd defrag, etcd leave, reboot, reset, shutdown --force,
        service kubelet restart, upgrade --image a`;
      for (const request of requests.split(/,\s+/))
        await assert.rejects(talosctl.call(node, request.split(" ")), taken);
      assert.equal((await talosctl.service(node, "kubelet")).state, "Running");
    }));

  describe("in a shutdown or a maintenance", () => {
    const isOff = (name: string) => rig.machineOf(name).phase === "off";
    const stopOptions = (live, vms = {}) => ({ live, vms, timeoutSeconds: 120, log: rig.options.log });

    it("is stopped by Proxmox VE if it has a VM, and the other node keeps running", async () => {
      swapAddresses();
      const stopped: number[] = [];
      const vms = { isRunning: async () => true, shutdown: async ({ vmId }) => stopped.push(vmId) };
      const options = stopOptions(new LiveCluster(rig.options.cluster), vms);
      await stopVm(rig.options.cluster.nodes[1], { vmId: 21 }, options);
      assert.deepEqual([stopped, rig.machineOf("node22").phase], [[21], "running"]);
      assert.match(rig.logged.join(), /Proxmox VE shuts node21 down, .* is the node node22$/);
    });

    it("is otherwise refused, but stopped with a warning if its name is unknown", () =>
      withWorker(async (node, tools) => {
        const stop = () => stopWithTalos(node, stopOptions({ connect: async () => tools }));
        swapAddresses();
        await assert.rejects(stop(), /is the node node22; press the power button of node21$/);
        swapAddresses();
        tools.talosctl.nodeName = () => Promise.reject(new Error("timeout"));
        assert.deepEqual([await stop(), isOff("node21"), isOff("node22")], [true, true, false]);
        assert.match(rig.logged.join(), /warning: cannot check that the machine at \S+ is node21: timeout/);
      }));
  });

  it("is only reported after a restore", () =>
    withWorker(async (node, tools) => {
      swapAddresses();
      const [worker] = await readWorkers([node], tools.talosctl);
      await restartWorkers([{ ...worker, hasPods: true }], tools, rig.options);
      assert.match(rig.logged.join(), /node21 has not answered \(the machine at .* is the node node22\); .* reboot it/);
      assert.deepEqual(changes(), []);
    }));

  it("is not rebooted if the name is unknown, but if a patch has set one that no other node has", () =>
    withWorker(async (node, tools) => {
      tools.talosctl.nodeName = () => Promise.reject(new Error("timeout"));
      await assert.rejects(rebootNode(node, tools, { skipsGate: "etcd-is-full" }), /timeout/);
      assert.deepEqual(changes(), []);
      tools.talosctl.nodeName = async () => "patched";
      await rebootNode(node, tools, { skipsGate: "etcd-is-full" });
      assert.deepEqual(changes(), ["node.reboot node21"]);
    }));
});
