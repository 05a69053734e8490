import assert from "node:assert/strict";
import { outage } from "../../../../src/lab/talos/outages.ts";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import { Gate } from "../../../../src/operations/gate/gate.ts";
import { quorumReasons, readEtcdHealth } from "../../../../src/operations/health/health.ts";
import { openRig, type Rig } from "./operations-rig.ts";

describe("the steps of the gate", () => {
  let rig: Rig;
  beforeEach(async () => {
    rig = await openRig("v1.14.1", [11, 12, 13, 21]);
  });
  afterEach(() => rig.close());

  const nodeOf = (name: string) => rig.options.cluster.nodes.find((node) => node.name === name) ?? assert.fail();
  const live = () => new LiveCluster(rig.options.cluster);
  const withTools = (work) => live().connect().then(work);
  const powerOff = (name: string) => rig.lab.talos.api.machines.powerOff(rig.machineOf(name).hardware.key);
  const gateWith = (options = {}) => new Gate({ ...rig.options, healthTimeoutSeconds: 10, ...options });
  /** Replicas that never recover. */
  const degraded = { healthChecks: [{ resource: "nodes", condition: "Recovered" }] };
  const quorum = /only 1 would be healthy \(not healthy: node13\)/;

  function enter(gate: Gate, name: string, update = {}, trial = "none") {
    const full = { reboot: false, cordoned: false, ...update };
    return withTools((tools) => gate.enter(nodeOf(name), tools, full, { trial }));
  }

  it("refuses a node whose new network settings fail their trial, before any drain", async () => {
    const trial = () => Promise.reject(new Error("no DNS"));
    await assert.rejects(enter(gateWith(), "node21", { reboot: true }, trial), /node21 was not changed.*no DNS/);
    assert.deepEqual(rig.events("node.cordon"), []);
  });

  it("looks at etcd again after a trial, but needs no replicas for a change without a reboot", async () => {
    await enter(gateWith(degraded), "node12", {}, async () => {});
    await assert.rejects(
      enter(gateWith(), "node12", {}, async () => powerOff("node13")),
      quorum,
    );
  });

  for (const [change, run] of Object.entries({
    "a reboot": (gate) => enter(gate, "node21", { reboot: true }),
    "a change of its VM": (gate) =>
      withTools((tools) => gate.enterWithVm(nodeOf("node21"), tools, { isDrained: true })),
  })) {
    it(`does not excuse a node after it has refused ${change}`, async () => {
      const gate = gateWith(degraded);
      await assert.rejects(run(gate), /Recovered/);
      powerOff("node21");
      await rig.lab.world.clock.sleep(120_000);
      await assert.rejects(enter(gate, "node12"), /node21 is not ready/);
    });
  }

  it("notes the boot and the containers that must be gone after a reboot", async () => {
    const update = { reboot: true, cordoned: false };
    const { kubernetes } = live();
    await withTools((tools) => gateWith().enter(nodeOf("node12"), tools, update, { trial: "none" }));
    const [nodes, pods] = await Promise.all([kubernetes.nodes(), kubernetes.mirrorPods()]);
    const { bootId, pending } = nodes.find(({ name }) => name === "node12");
    assert.deepEqual(
      [update.before.bootId, update.before.containers, pending],
      [bootId, pods.map(({ container }) => container), {}],
    );
  });

  it("notes the containers of the last check, because they can restart during the drain", async () => {
    async function containersWith(formerName: string) {
      const update = { reboot: true, cordoned: false, formerName };
      await withTools(async (tools) => {
        const api = tools.kubernetes;
        const [pods, names] = [await api.mirrorPods(), ["first", "second"]];
        api.mirrorPods = async (container = names.shift()) => pods.map((pod) => ({ ...pod, container }));
        await gateWith().enter(nodeOf("node12"), tools, update, { trial: "none" });
      });
      return [...new Set(update.before.containers)];
    }
    // A node that Kubernetes does not know is not drained.
    assert.deepEqual([await containersWith("unknown"), await containersWith("node12")], [["first"], ["second"]]);
  });

  it("waits for a new report of Ceph after a change of a VM", async () => {
    const clusters = rig.lab.talos.kubernetes() ?? assert.fail();
    const [list, times] = [clusters.list.bind(clusters), ["first"]];
    const report = () => ({
      metadata: {},
      status: { ceph: { lastChecked: times.shift() ?? "last", health: "HEALTH_OK" } },
    });
    clusters.list = (id, type) => (type === "cephclusters.ceph.rook.io" ? [report()] : list(id, type));
    const gate = gateWith({ storageChecks: true });
    await withTools((tools) => gate.enterWithVm(nodeOf("node21"), tools, { isDrained: false }));
    await gate.leave("node21");
    await assert.rejects(gate.reboot("node12"), /Rook has not checked Ceph cluster .* since last/);
  });

  it("keeps the cordon of a user through a change of the VM", async () => {
    await live().kubectl("cordon", "node21");
    const gate = gateWith();
    await withTools((tools) => gate.enterWithVm(nodeOf("node21"), tools, { isDrained: false }));
    await gate.leave("node21");
    assert.deepEqual(rig.events("node.uncordon"), []);
  });

  it("first reboots a control plane node that an interrupted run has left with an untested setting", async () => {
    const bootSetting = { reboot: true, owesReboot: true };
    await enter(gateWith(), "node13", bootSetting);
    await enter(gateWith({ healthTimeoutSeconds: 300 }), "node12", bootSetting);
    assert.deepEqual(rig.events("node.reboot", "node.drain").slice(-2), ["node.reboot node13", "node.drain node12"]);
  });

  it("then waits for the replicas that this reboot has interrupted", async () => {
    const bootSetting = { reboot: true, owesReboot: true };
    await enter(gateWith(), "node13", bootSetting);
    const options = { ...rig.options, healthTimeoutSeconds: 300, healthChecks: [] };
    options.announce = () => options.healthChecks.push(...degraded.healthChecks);
    await assert.rejects(enter(new Gate(options), "node12", bootSetting), /node12 was not changed.*Recovered/);
    assert.deepEqual(rig.events("node.reboot"), ["node.reboot node13"]);
  });

  it("does not wait for the replicas that its own drain has evicted", async () => {
    const options = { ...rig.options, healthChecks: [] };
    options.announce = () => options.healthChecks.push(...degraded.healthChecks);
    const gate = new Gate(options);
    await enter(gate, "node21", { reboot: true, owesReboot: true });
    await gate.leave("node21");
    assert.deepEqual(rig.events("node.reboot"), ["node.reboot node21"]);
  });

  it("refuses the reboot of a node whose Talos API does not answer, unless the user cuts its power", async () => {
    await live().kubernetes.nodes();
    powerOff("node21");
    await assert.rejects(enter(gateWith(), "node21", { reboot: true }), /node21 was not changed/);
    assert.deepEqual(rig.events("node.cordon"), []);
  });

  it("drains a node that is not ready before it cuts its power, if Talos answers", async () => {
    const machine = { kubelet: { extraConfig: { evictionSoft: { "memory.available": "1Gi" } } } };
    await assert.rejects(rig.change("node21", { machine }), /the kubelet on node21 is not healthy/);
    await rig.lab.world.clock.sleep(120_000);
    await enter(gateWith(), "node21", { reboot: true, cutsPower: true });
    assert.deepEqual(rig.logged, ["node21 is not ready, so Kubernetes must move its pods"]);
    powerOff("node12");
    await rig.lab.world.clock.sleep(120_000);
    await assert.rejects(enter(gateWith(), "node21", { reboot: true, cutsPower: true }), /node12 is not ready/);
  });

  it("uncordons a node without a reboot if the work fails", async () => {
    const work = () => Promise.reject(new Error("the disk is full"));
    await assert.rejects(gateWith().restart("node21", "was upgraded", work), { message: "the disk is full" });
    assert.deepEqual(rig.events("node.reboot", "node.uncordon"), ["node.uncordon node21"]);
  });

  it("also reports a node that the failed work has left unhealthy", async () => {
    const work = async () => {
      powerOff("node21");
      throw new Error("the disk is full");
    };
    const expected = /^Error: the disk is full; node21 was upgraded but is not healthy/;
    await assert.rejects(gateWith().restart("node21", "was upgraded", work), expected);
  });

  it("waits for a slow boot longer than for the health of a node", async () => {
    const work = async () => {
      const happens = outage("crash", [rig.machineOf("node21").hardware.key], 600_000);
      rig.lab.world.faults.add({ operation: "get", kind: "meanwhile", happens, times: 1 });
    };
    await gateWith({ healthTimeoutSeconds: 100 }).restart("node21", "was upgraded", work);
    assert.deepEqual(rig.events("node.uncordon"), ["node.uncordon node21"]);
  });

  it("passes the leadership on before a node writes another system", async () => {
    await gateWith({ healthTimeoutSeconds: 300 }).admit(["node11"]);
    assert.equal(rig.events("leader.evicted").length, 2);
  });

  it("passes the leadership on before a restart with changes, but not before a plain reboot", async () => {
    const gate = gateWith({ healthTimeoutSeconds: 300 });
    const stop = gateWith({ announce: () => assert.fail("stop") });
    await assert.rejects(stop.reboot("node11"), /stop/);
    assert.deepEqual(rig.events("leader.evicted"), []);
    await assert.rejects(
      gate.restart("node11", "was moved", () => assert.fail("stop")),
      /stop/,
    );
    assert.equal(rig.events("leader.evicted").length, 2);
  });

  it("lets no node write another system while etcd or the replicas need it", async () => {
    await assert.rejects(gateWith(degraded).admit(["node21"]), /node21 was not changed.*Recovered/);
    powerOff("node13");
    await assert.rejects(gateWith().admit(["node12"]), quorum);
  });

  it("only begins a handover early in a healthy cluster", async () => {
    const begin = (options = {}) => withTools((tools) => gateWith(options).beginHandover(nodeOf("node11"), tools));
    const handovers = () => rig.calls.filter((call) => call.startsWith("kubectl patch leases")).length;
    await begin({ requireReady: false });
    assert.equal(handovers(), 0);
    await begin();
    assert.equal(handovers(), 2);
  });

  it("begins no handover while a member of etcd is down", async () => {
    powerOff("node13");
    await withTools((tools) => gateWith().beginHandover(nodeOf("node11"), tools));
    assert.deepEqual(
      rig.calls.filter((call) => call.includes("leases")),
      [],
    );
  });

  it("refuses at once during an alarm of etcd, even with `requireReady: false`", async () => {
    rig.lab.talos.api.etcdOf(rig.machineOf("node11")).alarms = [{ type: "CORRUPT" }];
    await assert.rejects(
      enter(gateWith({ requireReady: false }), "node21"),
      /^Error: node21 was not changed: .*CORRUPT/,
    );
  });

  it("counts an offline member as unhealthy even if it answers, also under another address", async () => {
    const nodes = rig.options.cluster.nodes.filter(({ name }) => name !== "node13");
    for (const changed of [{ address: "192.0.2.1" }, { name: "renamed" }]) {
      const cluster = { ...rig.options.cluster, nodes, offline: [{ ...nodeOf("node13"), ...changed }] };
      await assert.rejects(enter(gateWith({ cluster }), "node12"), /only 1 would be healthy/);
    }
  });

  it("keeps the quorum in repairs that cannot use it, also with members that have left the stack file", async () => {
    const reasons = () =>
      withTools(async ({ talosctl }) =>
        quorumReasons(await readEtcdHealth([nodeOf("node11")], talosctl), nodeOf("node11"), talosctl),
      );
    assert.deepEqual(await reasons(), []);
    powerOff("node13");
    assert.match((await reasons()).join(), quorum);
    rig.lab.talos.api.etcd.remove(
      rig.lab.talos.api.etcdOf(rig.machineOf("node11")),
      rig.machineOf("node13").etcd.memberId,
    );
    assert.match((await reasons()).join(), /etcd has 2 members and needs 2/);
  });
});

describe("the gate before the only control plane node", () => {
  let rig: Rig;
  afterEach(() => rig.close());

  it("does not reboot it without a drain if only the route to Kubernetes is missing", async () => {
    rig = await openRig("v1.14.1", [11, 21]);
    rig.lab.world.faults.add({ provider: "kubectl", kind: "error", times: 10_000 });
    const gate = new Gate({ ...rig.options, healthTimeoutSeconds: 5 });
    await assert.rejects(gate.reboot("node11"), /node11 was not changed/);
    assert.deepEqual(rig.events("node.reboot"), []);
  });
});
