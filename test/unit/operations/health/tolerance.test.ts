import assert from "node:assert/strict";
import { observeEtcd, pairProblem, withHealth } from "../../../../src/operations/health/health.ts";
import { Tolerance } from "../../../../src/operations/health/tolerance.ts";

describe("what the gate observes", () => {
  const node = { name: "cp1", role: "controlplane", address: "192.0.2.11" };
  const refused = () => Promise.reject(new Error("connection refused"));
  const interval = process.env.ORRERY_POLL_INTERVAL_MS;
  before(() => {
    process.env.ORRERY_POLL_INTERVAL_MS = "1";
  });
  after(() => {
    if (interval === undefined) delete process.env.ORRERY_POLL_INTERVAL_MS;
    else process.env.ORRERY_POLL_INTERVAL_MS = interval;
  });

  /** Checks a reboot of the only planned control plane node. */
  function check(talos: object, api: object, requireReady = true) {
    const talosctl = { etcdMembers: async () => [{ hostname: "cp1", address: node.address }], ...talos };
    const change = { node, interrupts: true, changing: new Set(["cp1"]), etcd: [{ node, healthy: true }] };
    return new Tolerance({ cluster: { nodes: [node] }, requireReady }).check(change, {
      talosctl,
      kubernetes: api,
      kubeconfig: async () => "",
    });
  }

  it("counts a member of etcd as unhealthy if the request fails", async () => {
    const members = ["cp1", "old1", "old2"].map((hostname) => ({ hostname, address: hostname }));
    const talos = { etcdMembers: async () => members, etcdHealthy: refused };
    const { reasons } = await check(talos, { nodes: async () => [node] }, false);
    assert.match(reasons.join(), /only 0 would be healthy \(not healthy: old1, old2\)/);
  });

  describe("while Talos shows the only API server as stopped", () => {
    const talos = { call: async () => ({ stdout: "kube-system/kube-apiserver-cp1:kube-apiserver CONTAINER_EXITED" }) };
    const api = { nodes: refused, mirrorPods: refused };

    it("allows a reboot without a drain if it stays away", async () => {
      assert.deepEqual(await check(talos, { ...api, ready: async () => false }), { reasons: [], nodes: [] });
    });

    it("keeps the node up, and reports the failed request, if it was only restarting", async () => {
      const answers = [false, false, true];
      await assert.rejects(check(talos, { ...api, ready: async () => answers.shift() }), /connection refused/);
    });
  });

  it("asks a kubelet again after a failed request, but not after it was healthy", async () => {
    const answers = [refused, async () => ({ isHealthy: true })];
    let requests = 0;
    const tolerance = new Tolerance({ cluster: { nodes: [node] }, requireReady: true });
    for (const _ of [1, 2, 3]) await tolerance.crashingKubelets([node], { service: () => answers[requests++]() });
    assert.equal(requests, 2);
  });

  it("reports neither a healthy kubelet nor one whose Talos does not answer as crashing", async () => {
    for (const service of [refused, async () => ({ isHealthy: true })]) {
      const tolerance = new Tolerance({ cluster: { nodes: [node] }, requireReady: true });
      assert.deepEqual(await tolerance.crashingKubelets([node], { service }), []);
    }
  });

  it("does not count a node as hung because of its own late answer", async () => {
    const answers = [refused, async () => ({})];
    const talosctl = { machineStatus: () => answers.shift()() };
    const tolerance = new Tolerance({ cluster: { nodes: [node] }, requireReady: true });
    assert.equal(await tolerance.observeSlowly("nodeHangs", node, { talosctl }), false);
  });

  it("needs no static pods to let a worker change", async () => {
    const worker = { name: "wk1", role: "worker", address: "192.0.2.21" };
    const talosctl = { etcdMembers: async () => [{ hostname: "cp1", address: node.address }], service: refused };
    const kubernetes = { nodes: async () => [{ name: "cp1", ready: true }], mirrorPods: refused };
    const change = { node: worker, interrupts: false, changing: new Set(["wk1"]), etcd: [{ node, healthy: true }] };
    const tolerance = new Tolerance({ cluster: { nodes: [node, worker] }, requireReady: true });
    assert.deepEqual((await tolerance.check(change, { talosctl, kubernetes })).reasons, []);
  });
});

describe("what the gate observes of etcd", () => {
  const planes = [1, 2, 3].map((n) => ({ name: `cp${n}`, role: "controlplane", address: `192.0.2.1${n}` }));
  const [first, second, third] = planes.map(({ name, address }) => ({ id: name, hostname: name, address }));

  it("never counts a learner as healthy, and prefers its planned name", async () => {
    const learners = [{ ...first, hostname: "former" }, second].map((member) => ({ ...member, learner: true }));
    const members = await withHealth(learners, { etcdHealthy: async () => true }, [{ node: planes[0], healthy: true }]);
    assert.deepEqual(members, [
      { id: "cp1", learner: true, name: "cp1", healthy: false },
      { id: "cp2", learner: true, name: "cp2", healthy: false },
    ]);
  });

  it("knows no members without a healthy node to ask", async () => {
    const planned = planes.map((node) => ({ node, healthy: false }));
    assert.deepEqual(await observeEtcd(planned, planes[0], {}), { planned, members: [] });
  });

  describe("before a change that two members would not survive", () => {
    /** Only cp2 lists the members. */
    function problem(name: string, members: object[], unhealthy?: string) {
      return pairProblem(planes, name, {
        etcdMembers: async (asked) => (asked.name === "cp2" ? members : Promise.reject(new Error("no route to host"))),
        etcdHealthy: async (asked) => asked.name !== unhealthy,
      });
    }

    it("refuses if the node itself lists two healthy members", async () => {
      assert.match(await problem("cp2", [first, second]), /etcd has two members, and would lose its quorum/);
    });

    for (const [what, name, members, unhealthy] of [
      ["one member", "cp2", [second]],
      ["three members", "cp2", [first, second, third]],
      ["a member and a learner", "cp2", [{ ...first, learner: true }, second]],
      ["an unhealthy member", "cp2", [first, second], "cp1"],
      ["a node that does not answer", "cp1", [first, second]],
      ["a worker", "wk1", [first, second]],
    ] as const) {
      it(`leaves ${what} to the check of the quorum`, async () => {
        assert.equal(await problem(name, members, unhealthy), undefined);
      });
    }
  });
});
