import assert from "node:assert/strict";
import { mock } from "node:test";
import { inventoryFor } from "../../../../src/features/hosts/operations/hosted-cluster.ts";
import { planMaintenance } from "../../../../src/features/hosts/operations/maintenance.ts";
import { PowerOn } from "../../../../src/features/hosts/operations/power-on.ts";
import { Reboot } from "../../../../src/features/hosts/operations/reboot.ts";
import { Resumption } from "../../../../src/features/hosts/operations/resumption.ts";
import { shutDownClusters } from "../../../../src/features/hosts/operations/shutdown.ts";
import { haOf, purgeResource } from "../../../../src/lab/proxmox/ha.ts";
import type { VmState } from "../../../../src/lab/proxmox/state.ts";
import { identityOf, setSmbios } from "../../../../src/lab/proxmox/vm-identity.ts";
import { describePending, findPendingVms } from "../../../../src/operations/gate/pending-vms.ts";
import { ClusterLock } from "../../../../src/operations/guards/cluster-lock.ts";
import { RolloutEnd } from "../../../../src/operations/nodes/rollout-end.ts";
import { hostChecks } from "../../../../src/operations/pending-settings/checks.ts";
import { isSilent } from "../../../../src/operations/pending-settings/find-pending.ts";
import { describeRemaining, grouped } from "../../../../src/operations/pending-settings/finding.ts";
import { HaMembership } from "../../../../src/proxmox/ha/membership.ts";
import { VmControl } from "../../../../src/proxmox/vms/vm-control.ts";
import { eachWithHostsRig, type HostsRig } from "./hosts-rig.ts";

describe("the power of VMs", () => {
  let rig: HostsRig;
  eachWithHostsRig((opened) => {
    rig = opened;
  });

  const { signal } = new AbortController();
  const stopAll = async (force = false) =>
    shutDownClusters([rig.hosted], await inventoryFor([rig.hosted], rig.vms), { timeoutSeconds: 60, force });
  const shutDown = async (force = false) => (await stopAll(force)).failures;
  async function powerOn() {
    const { failures, skipped } = await new PowerOn(rig.hosted).run();
    return { failures, skipped };
  }
  /** Creates a pod that a disruption budget keeps on its node. */
  function protectPod(nodeName: string): void {
    const metadata = { name: "db", namespace: "default", labels: { app: "db" } };
    const ownerReferences = [{ apiVersion: "apps/v1", kind: "ReplicaSet", name: "db", uid: "1" }];
    const status = { phase: "Running", conditions: [{ type: "Ready", status: "True" }] };
    const spec = { nodeName, containers: [{ name: "db", image: "db" }] };
    rig
      .kubernetes()
      .create({ apiVersion: "v1", kind: "Pod", metadata: { ...metadata, ownerReferences }, spec, status });
    const budget = { minAvailable: 1, selector: { matchLabels: { app: "db" } } };
    rig.kubernetes().create({ apiVersion: "policy/v1", kind: "PodDisruptionBudget", metadata, spec: budget });
  }
  function manage(node: string) {
    const id = `vm:${rig.vmOf(node).vmId}`;
    rig.state.ha = { rules: {}, resources: { [id]: { state: "started" } } };
    return () => rig.state.ha?.resources[id]?.state;
  }
  /** Returns the order of events by role: 1 for control planes, 2 for workers. */
  const roles = (kind: string) => rig.lab.records(kind).map(({ subject }) => subject.at(-2));
  const running = () => rig.lab.talos.api.machines.all().filter(({ phase }) => phase !== "off");

  it("stops workers first and starts them last, without a drain", async () => {
    protectPod("node21");
    const off = ["node11", "node12", "node13", "node21", "node22"];
    assert.deepEqual(await stopAll(), { off, lostPower: [], failures: [] });
    assert.deepEqual(roles("vm.halt"), ["2", "2", "1", "1", "1"]);
    assert.equal(rig.vmStates()[0], "node11 pve01 stopped luna orrery-shutdown");
    assert.deepEqual(await shutDown(), []);
    assert.deepEqual(await powerOn(), { failures: [], skipped: [] });
    const order = rig.events("vm.start", "node.running");
    const firstWorker = order.findIndex((event) => event.startsWith("vm.start vm/10202"));
    assert.ok(
      order.slice(0, firstWorker).filter((event) => event.startsWith("node.running")).length >= 5 + 2,
      `${order}`,
    );
    assert.deepEqual([rig.vmStates(), rig.events("node.drain", "node.self-drain")], [rig.initial, []]);
  });

  it("stops a VM with high availability without a drain, so that it stays off", async () => {
    protectPod("node21");
    const haState = manage("node21");
    const { lostPower, failures } = await stopAll();
    assert.deepEqual([lostPower, failures, running(), haState()], [[], [], [], "stopped"]);
    assert.deepEqual(rig.events("vm.shutdown", "vm.start", "node.self-drain"), ["vm.shutdown vm/102021"]);
  });

  for (const isRecorded of [false, true]) {
    it(`stays on while a VM would lose its ${isRecorded ? "recorded " : ""}UUID, unless a shutdown is forced`, async () => {
      const vm = rig.vmOf("node21");
      const { vmId, host } = vm;
      const { uuid } = identityOf(vm);
      const node = rig.hosted.cluster.nodes.find(({ name }) => name === "node21");
      if (isRecorded) node.claim = { name: "node21", vmId, host, record: { vmId, host, uuid } };
      setSmbios(vm, undefined);
      const hint = new RegExp(`VM 102021 would lose its UUID ${uuid}.*--revert smbios1`);
      const problems = async (migrates: boolean) =>
        (await planMaintenance(host, [rig.hosted], rig.vms, migrates)).problems.join();
      assert.match(await problems(false), hint);
      assert.equal(await problems(true), "");
      await assert.rejects(stopAll(), hint);
      assert.deepEqual(rig.vmStates(), rig.initial);
      assert.deepEqual([await shutDown(true), running()], [[], []]);
      assert.match(rig.logged.join("\n"), hint);
    });
  }

  it("warns and continues if it cannot check a VM's UUID", async () => {
    rig.hosted.vms.settings = () => Promise.reject(new Error("timeout"));
    assert.deepEqual([await shutDown(), running()], [[], []]);
    assert.match(rig.logged.join("\n"), /warning: cannot check whether the VM of node21 keeps its UUID: timeout/);
  });

  it("names the VMs that have lost their power", async () => {
    const { power } = rig.lab.talos;
    // Proxmox VE must ask the guest agent of the one, and the other hangs.
    protectPod("node21");
    rig.hosted.cluster.nodes = rig.hosted.cluster.nodes.map((node) =>
      node.name === "node21" ? { ...node, address: "192.0.2.1" } : node,
    );
    const { onHalt } = power;
    power.onHalt = (key) => key === "vm/102022" || onHalt?.(key);
    const { off, lostPower, failures } = await stopAll();
    assert.deepEqual([off.length, lostPower, failures], [5, ["node21", "node22"], []]);
    assert.deepEqual(rig.events("vm.stop").sort(), ["vm.stop vm/102021", "vm.stop vm/102022"]);
    assert.match(rig.logged.join("\n"), /Proxmox VE shuts node21 down, and Talos may drain it first: talosctl/);
  });

  it("starts a VM that high availability has given up", async () => {
    const haState = manage("node21");
    await shutDown();
    rig.vmOf("node21").hasHaError = true;
    assert.deepEqual([(await powerOn()).failures, rig.vmStates(), haState()], [[], rig.initial, "started"]);
  });

  it("only stops a downstream machine that the token cannot start if it is forced", async () => {
    for (const { config } of Object.values(rig.state.vms)) config.poolId = "orrery";
    const config = { name: "media-workers-a", tags: ["media", "orrery-template", "talos", "workers"] };
    const machine: VmState = { vmId: 102_501, host: "pve03", status: "running", config, volumes: {} };
    Object.assign(rig.state, { tokenPool: "orrery", vms: { ...rig.state.vms, 102501: machine } });
    rig.hosted.management = { id: 102, hosts: [] };
    const errors = (failures: { node: string; error: string }[]) => failures.map((each) => Object.values(each)).join();
    assert.match(errors(await shutDown()), /^media-workers-a,keeps running, .* the role OrreryVMs [^,]*, [^,]*$/);
    assert.deepEqual([running(), machine.status, config.tags.length], [[], "running", 4]);
    await shutDown(true);
    assert.match(rig.logged.join("\n"), /^warning: `power-on` cannot start media-workers-a; give the API token/m);
    machine.status = "stopped";
    assert.match(errors((await powerOn()).failures), /^media-workers-a,cannot be started; give [^,]*, [^,]*$/);
  });

  it("returns VMs to their rules that the provider moves at the same time while they are off", async () => {
    await shutDown();
    const ids = ["vm:102011", "vm:102012"];
    const rule = { rule: "apart", type: "resource-affinity", affinity: "negative", resources: ids };
    const resources = Object.fromEntries(ids.map((id) => [id, { state: "stopped", failback: false }]));
    const ha = { resources, rules: { apart: rule } };
    rig.state.ha = structuredClone(ha);
    const membership = new HaMembership(rig.vms.api);
    const moves = ids.map(async (id) => {
      const restore = await membership.keep(Number(id.slice("vm:".length)));
      purgeResource(rig.state, id);
      await rig.vms.inventory();
      haOf(rig.state).resources[id] = { state: "stopped", failback: true };
      await restore();
    });
    await Promise.all(moves);
    rig.state.ha.rules.apart?.resources.sort();
    assert.deepEqual(rig.state.ha, ha);
  });

  it("does not take a node for healthy that Talos keeps cordoned", async () => {
    await shutDown();
    rig.kubernetes().state.cordonedByTalos = { node22: Number.POSITIVE_INFINITY };
    const { failures } = await powerOn();
    assert.match(
      JSON.stringify(failures),
      /^\[{"node":"node22","error":"[^"]*Talos has not uncordoned node22[^"]*"}\]$/,
    );
  });

  it("waits for no other run only if it is forced", async () => {
    await new ClusterLock({ cluster: rig.hosted.cluster, command: "up" }).use(async () => {
      await assert.rejects(shutDown(), /another run is changing the nodes of cluster luna/);
      assert.deepEqual(rig.vmStates(), rig.initial);
      assert.deepEqual([await shutDown(true), running()], [[], []]);
    });
  });

  it("stops machines with Talos if Proxmox VE refuses or does not answer", async () => {
    rig.vmOf("node21").lock = "backup";
    rig.state.offlineHosts = ["pve03"];
    assert.deepEqual([await shutDown(), running()], [[], []]);
    const { failures } = await shutDownClusters([rig.hosted], undefined, { timeoutSeconds: 60, force: false });
    assert.deepEqual(failures[0], { node: "node11", error: "neither Proxmox VE nor the node answers" });
  });

  it("starts a cluster although a host stays off", async () => {
    await shutDown();
    rig.state.offlineHosts = ["pve03"];
    const { failures } = await powerOn();
    assert.deepEqual([failures.map(({ node }) => node), running().length], [["node13"], 4]);
    rig.state.offlineHosts = [];
    assert.deepEqual([(await powerOn()).failures, rig.vmStates()], [[], rig.initial]);
  });

  it("keeps a maintenance and a shutdown apart", async () => {
    await (await planMaintenance("pve01", [rig.hosted], rig.vms, false)).run({ signal, done: () => {} });
    await shutDown();
    assert.deepEqual((await powerOn()).skipped.sort(), ["node11", "node21"]);
    assert.equal(running().length, 3);
    await shutDown();
    await new Resumption(rig.hosted, "pve01").run(signal, () => {});
    assert.deepEqual(running(), []);
    assert.deepEqual(
      [await powerOn(), rig.vmStates(), rig.cordoned()],
      [{ failures: [], skipped: [] }, rig.initial, []],
    );
  });

  it("keeps a cluster that is shut down off the hosts in maintenance", async () => {
    const maintain = async (host: string) =>
      (await planMaintenance(host, [rig.hosted], rig.vms)).run({ signal, done: () => {} });
    const resume = (host: string) => new Resumption(rig.hosted, host).run(signal, () => {});
    await shutDown();
    for (const host of ["pve01", "pve02"]) await maintain(host);
    assert.match(rig.vmStates()[0] ?? "", /orrery-maintenance-pve01 .*\(no start at boot\)$/);
    await assert.rejects(powerOn(), /no quorum .*; run `.* resume pve01.*` and then `.* resume pve02.*` first$/);
    await resume("pve02");
    assert.deepEqual(running(), []);
    assert.deepEqual([(await powerOn()).skipped.sort(), running().length], [["node11", "node21"], 3]);
    await resume("pve01");
    assert.deepEqual(rig.vmStates(), rig.initial);
  });

  it("leaves pending changes of an administrator, or without a guest agent, to `reboot --power-cycle`", async () => {
    const nodes = ["node11", "node21", "node22"].map((name) => ({
      name,
      vm: { vmId: rig.vmOf(name).vmId, host: "", cores: 2, memoryMiB: 4096, cpuType: "host", disks: [] },
    }));
    const applied = { agent: "enabled=1", cores: "2", cpu: "host", memory: "4096" };
    rig.vmOf("node11").applied = { ...applied, cores: "1" };
    rig.vmOf("node21").applied = { ...applied, vga: "std" };
    rig.vmOf("node22").applied = { ...applied, agent: "0", memory: "2048" };
    const found = async () =>
      (await findPendingVms(rig.vms, nodes, undefined)).map((vm) => describePending(vm, "luna"));
    const [own, foreign, withoutAgent] = await found();
    assert.equal(own, "the VM of node11 has pending changes (cores): `up` drains and restarts it");
    assert.match(
      foreign ?? "",
      /\(vga\), and `up` leaves the VM running; `.* reboot luna node21 --power-cycle` drains/,
    );
    assert.match(withoutAgent ?? "", /\(agent, memory\), and `up` leaves the VM running/);
    const restarts = { vms: rig.vms, vmOf: rig.vmOf };
    await Reboot.onRequest({ ...rig.hosted, endpoint: "", restarts }, ["node22"]);
    assert.deepEqual(rig.events("node.drain", "node.self-drain", "vm.shutdown", "vm.start", "node.uncordon"), [
      ...["node.drain node22", "vm.shutdown vm/102022", "vm.start vm/102022", "node.uncordon node22"],
    ]);
    assert.deepEqual(await found(), [own, foreign]);
  });

  describe("whose pending changes cannot be read", () => {
    const planned = () => [{ name: "node21", vm: { vmId: rig.vmOf("node21").vmId, host: "" } }];
    beforeEach(() => mock.method(VmControl.prototype, "settings", async () => assert.fail("timeout")));
    afterEach(() => mock.restoreAll());

    it("are named by `status`, which still checks the rest", async () => {
      const options = { stack: "luna", cluster: rig.options.cluster, planned: planned(), vms: rig.vms };
      const remaining = grouped((await Promise.all(hostChecks.map((check) => check(options)))).flat());
      assert.deepEqual(remaining.map(describeRemaining), [
        "cannot check whether all settings are in effect for the VM of node21: timeout; look for pending changes in Proxmox VE",
      ]);
      assert.equal(isSilent(remaining, 1), false);
    });

    it("are named by `up`", async () => {
      const deployed = { nodes: new Map([["node21", { live: {} }]]), clusterNames: [] };
      const end = new RolloutEnd({ proxmox: rig.vms.api, facts: { nodes: planned() }, deployed, isPreview: false });
      const lines: string[] = [];
      await end.finishVms({ options: { log: (line) => lines.push(line) } });
      assert.deepEqual(lines, ["cannot check whether `up` must restart the VM of node21 for pending changes: timeout"]);
    });
  });
});
