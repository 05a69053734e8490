import assert from "node:assert/strict";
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
});
