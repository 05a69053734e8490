import assert from "node:assert/strict";
import type { Step } from "../../../../src/features/hosts/operations/evacuation.ts";
import { planMaintenance } from "../../../../src/features/hosts/operations/maintenance.ts";
import { Resumption } from "../../../../src/features/hosts/operations/resumption.ts";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import { ClusterLock } from "../../../../src/operations/guards/cluster-lock.ts";
import { eachWithHostsRig, type HostsRig } from "./hosts-rig.ts";

describe("the maintenance of a host", () => {
  let rig: HostsRig;
  eachWithHostsRig((opened) => {
    rig = opened;
  });

  const { signal } = new AbortController();
  const text = ({ node, target, reason }: Step) => `${node}: ${target ?? reason}`;
  const plan = (migrates = true, host = "pve01") => planMaintenance(host, [rig.hosted], rig.vms, migrates);
  async function maintain(migrates = true): Promise<string[]> {
    const done: string[] = [];
    await (await plan(migrates)).run({ signal, done: (step) => void done.push(text(step)) });
    return done;
  }
  const resume = () => new Resumption(rig.hosted, "pve01").run(signal, () => {});
  const changedVms = () => rig.vmStates().filter((line) => !rig.initial.includes(line));
  const actions = () => rig.events("node.drain", "node.self-drain", "vm.halt", "vm.migrate", "vm.start");
  const stopped = (node: string) =>
    `${node} pve01 stopped luna orrery-maintenance-pve01 orrery-start-at-boot (no start at boot)`;

  it("migrates what can move, shuts down the rest, and returns both", async () => {
    rig.vmOf("node11").plugged = { scsi1: "local:vm-9999-pvc-1" };
    assert.deepEqual(await maintain(), [
      "node21: pve03",
      "node11: the volume local:vm-9999-pvc-1 is on a local storage",
    ]);
    assert.deepEqual(actions(), ["vm.migrate vm/102021", "node.drain node11", "vm.halt vm/102011"]);
    assert.deepEqual(changedVms(), [stopped("node11"), "node21 pve03 running luna orrery-maintenance-pve01"]);
    assert.deepEqual(await maintain(), []);
    await resume();
    assert.deepEqual(actions().slice(3), ["vm.start vm/102011", "vm.migrate vm/102021"]);
    assert.deepEqual([changedVms(), rig.cordoned()], [[], []]);
  });

  it("lists the PVCs that only the nodes of the host can use", async () => {
    const api = rig.kubernetes();
    const zone = "topology.kubernetes.io/zone";
    const { kubectl } = new LiveCluster(rig.hosted.cluster);
    for (const { name } of rig.hosted.cluster.nodes)
      await kubectl("label", "node", name, `${zone}=${rig.vmOf(name).host}`, "--overwrite");
    for (const [name, values] of Object.entries({ here: ["pve01"], there: ["pve02"], both: ["pve01", "pve02"] })) {
      const nodeAffinity = {
        required: { nodeSelectorTerms: [{ matchExpressions: [{ key: zone, operator: "In", values }] }] },
      };
      api.create({
        apiVersion: "v1",
        kind: "PersistentVolume",
        metadata: { name },
        spec: { csi: { driver: "csi.proxmox.sinextra.dev" }, nodeAffinity },
      });
      api.create({
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        metadata: { name, namespace: "default" },
        spec: { volumeName: name },
      });
    }
    assert.deepEqual(
      (await plan()).steps.flatMap(({ unavailable = [] }) => unavailable),
      ["default/here"],
    );
  });

  it("names the reason why a VM cannot migrate, and lists other guests", async () => {
    const first = async () => (await plan()).steps.map(text)[0];
    const { config } = rig.vmOf("node11");
    rig.state.ha = { resources: {}, rules: { apart: { affinity: "negative", resources: ["vm:102011", "vm:102012"] } } };
    Object.assign(rig.state.hosts.pve03 ?? {}, { cpuModel: "other" });
    assert.equal(
      await first(),
      "node11: pve02 is excluded by a rule for high availability, pve03 has another CPU model",
    );
    config.cpu.type = "x86-64-v2-AES";
    assert.equal(await first(), "node11: pve03");
    rig.state.offlineHosts = ["pve02"];
    Object.assign(rig.state.hosts.pve03 ?? {}, { memoryMiB: 2048 });
    assert.equal(await first(), "node11: pve03 has too little free memory");
    config.cdrom = { fileId: "local:iso/talos.iso" };
    assert.equal(await first(), "node11: its CD drive contains an image on a local storage");
    config.cdrom = { interface: "ide0", fileId: `local:iso/talos-v1.13.9-${"a".repeat(64)}-nocloud.iso` };
    assert.match((await first()) ?? "", /still contains the boot image, which `.* up` takes out/);
    config.usbs = [{ mapping: "zigbee" }];
    assert.equal(await first(), "node11: it uses devices of its host");
    // Another machine has taken the ID.
    Object.assign(config, { name: "nas", networkDevices: [] });
    const { steps, others } = await plan();
    assert.deepEqual(
      [steps.map(({ node }) => node), others],
      [["node21"], [{ vmId: 102_011, name: "nas", host: "pve01" }]],
    );
  });

  it("plans no migration that a snapshot on a local storage would break", async () => {
    const first = async () => (await plan()).steps.map(text)[0];
    const volume = { storage: "rbd-vm", sizeGiB: 40 };
    const vm = Object.assign(rig.vmOf("node11"), { snapshots: ["before"], volumes: { scsi0: volume } });
    assert.match((await first()) ?? "", /^node11: pve0\d$/);
    volume.storage = "local";
    assert.equal(await first(), "node11: its snapshots (before) are on a local storage");
    vm.replicas = ["pve02"];
    assert.equal((await maintain())[0], "node11: pve02");
  });

  it("only migrates a replicated VM to a target of its replication", async () => {
    const vm = Object.assign(rig.vmOf("node11"), { volumes: { scsi0: { storage: "local", sizeGiB: 40 } } });
    for (const target of ["pve02", "pve03"]) {
      vm.replicas = [target];
      assert.equal((await plan()).steps.map(text)[0], `node11: ${target}`);
    }
  });

  it("refuses what would cost the cluster, and changes nothing", async () => {
    const problems = async (migrates = false) => (await plan(migrates)).problems.join("\n");
    rig.vmOf("node12").host = "pve01";
    assert.match(await problems(), /^cluster luna would lose etcd quorum: without node21, node12, node11, 1 of 3/);
    await assert.rejects(maintain(false), /would lose etcd quorum.* shutdown luna` first$/);
    assert.equal(await problems(true), "");
    rig.vmOf("node12").host = "pve02";
    rig.vmOf("node22").host = "pve01";
    assert.match(await problems(), /^cluster luna would have no node for its pods without node22, node21, node11;/);
    rig.vmOf("node22").host = "pve02";
    rig.vmOf("node21").lock = "backup";
    assert.equal(await problems(), "the VM of node21 is locked (backup); wait until that task has ended");
    delete rig.vmOf("node21").lock;
    const other = new ClusterLock({ cluster: rig.hosted.cluster, command: "up" });
    await other.use(() => assert.rejects(maintain(), /another run is changing the nodes of cluster luna \(up on/));
    assert.deepEqual([actions(), changedVms()], [[], []]);
  });

  it("keeps a control plane if another one fails during the drain", async () => {
    const { progress: _, ...hosted } = rig.hosted;
    rig.hosted = {
      ...hosted,
      healthTimeoutSeconds: 10,
      progress: (message) => message === "draining node11" && rig.lab.talos.power.powerOff("vm/102013"),
    };
    await assert.rejects(maintain(false), /cannot lose node|would lose the quorum/);
    assert.deepEqual([rig.events("vm.halt"), changedVms(), rig.cordoned()], [[], [], []]);
  });

  it("shows exhausted disruption budgets, and keeps all nodes if a budget blocks one", async () => {
    const metadata = { name: "web", namespace: "default", labels: { app: "web" } };
    const ownerReferences = [{ apiVersion: "apps/v1", kind: "ReplicaSet", name: "web", uid: "1" }];
    const status = { phase: "Running", conditions: [{ type: "Ready", status: "True" }] };
    const spec = { nodeName: "node11", containers: [{ name: "web", image: "web" }] };
    rig
      .kubernetes()
      .create({ apiVersion: "v1", kind: "Pod", metadata: { ...metadata, ownerReferences }, spec, status });
    const budget = { minAvailable: 1, selector: { matchLabels: { app: "web" } } };
    rig.kubernetes().create({ apiVersion: "policy/v1", kind: "PodDisruptionBudget", metadata, spec: budget });
    const shown = (await plan(false)).steps.map((step) => step.budgets);
    assert.deepEqual(shown, [["default/web"], undefined]);
    await assert.rejects(maintain(false), /evicting default\/web would violate a disruption budget/);
    assert.deepEqual([rig.events("vm.halt"), changedVms(), rig.cordoned()], [[], [], []]);
  });

  it("shuts a VM down whose migration fails, unless the cluster needs it", async () => {
    for (const node of ["node11", "node21"]) rig.vmOf(node).config.networkDevices[0].bridge = "vmbr9";
    rig.vmOf("node22").host = "pve01";
    rig.vmOf("node22").config.networkDevices[0].bridge = "vmbr9";
    await assert.rejects(maintain(), /would have no node for its pods/);
    rig.vmOf("node22").host = "pve02";
    assert.deepEqual([actions(), changedVms()], [[], []]);
    assert.match((await maintain()).join("\n"), /^node21: its migration has failed: .*vmbr9.*\nnode11: its migration/);
    assert.deepEqual(changedVms(), [stopped("node11"), stopped("node21")]);
  });

  it("names a VM that has lost its power, and returns one that high availability has given up", async () => {
    const { power } = rig.lab.talos;
    const { onHalt } = power;
    power.onHalt = (key) => key === "vm/102021" || onHalt?.(key);
    assert.equal((await maintain(false)).length, 2);
    assert.match(rig.logged.join("\n"), /^warning: node21 lost power, because the shutdown did not end within 180/m);
    assert.deepEqual(changedVms(), [stopped("node11"), stopped("node21")]);
    rig.state.ha = { resources: { "vm:102021": { state: "started" } }, rules: {} };
    rig.vmOf("node21").hasHaError = true;
    await resume();
    assert.deepEqual([changedVms(), rig.cordoned()], [[], []]);
  });

  it("lets two sites take turns, and only succeeds for the last one", async () => {
    for (const [name, role] of Object.entries({ node11: "controlplane", node21: "worker" })) {
      const { config } = rig.vmOf(name);
      Object.assign(config, { tags: ["luna", "talos", role], description: "control plane of cluster luna" });
    }
    const foreign = rig.vmOf("node21");
    const { nodes } = rig.hosted.cluster;
    rig.hosted.cluster.nodes = nodes.filter(({ name }) => name !== "node21");
    await assert.rejects(maintain(), /VM 102021 on pve01 is a node of cluster luna, .* run `maintain` in its site/);
    assert.deepEqual([rig.vmOf("node11").host === "pve01", foreign.host], [false, "pve01"]);
    rig.hosted.cluster.nodes = nodes;
    assert.match((await maintain()).join(), /^node21: pve0[23]$/);
  });

  it("continues after interruptions, and keeps the cordon of a user", async () => {
    const stop = new AbortController();
    await assert.rejects((await plan(false)).run({ signal: stop.signal, done: () => stop.abort() }));
    assert.deepEqual(changedVms(), [stopped("node21")]);
    rig.cordoned().push("node11");
    assert.deepEqual(await maintain(false), ["node11: migration is disabled"]);
    const impatient = new Resumption({ ...rig.hosted, healthTimeoutSeconds: 1 }, "pve01");
    await assert.rejects(
      impatient.run(signal, () => {}),
      /^Error: node11 is not healthy after 1 seconds/,
    );
    await resume();
    assert.deepEqual([changedVms(), rig.cordoned()], [[], ["node11"]]);
  });
});
