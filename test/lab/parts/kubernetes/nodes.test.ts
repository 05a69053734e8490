import assert from "node:assert/strict";
import { releaseToken } from "../../../../src/lab/kubernetes/release.ts";
import { nodeOf, openRig, type Rig } from "./rig.ts";

describe("nodes and pods of the lab's Kubernetes", () => {
  let rig: Rig;

  beforeEach(async () => {
    rig = await openRig();
  });

  function readiness(): Record<string, string> {
    const nodes = rig.kubernetes.list("luna", "nodes") ?? [];
    return Object.fromEntries(
      nodes.map(({ metadata, status }) => [
        metadata.name,
        (status as { conditions: { status: string }[] }).conditions[0]?.status ?? "",
      ]),
    );
  }

  it("reports nodes as not ready until a network runs", async () => {
    assert.deepEqual(readiness(), { lunacp01: "False", lunawk01: "False" });
    await rig.create(releaseToken, rig.release("cilium"));
    assert.deepEqual(readiness(), { lunacp01: "True", lunawk01: "True" });
  });

  it("shows the kubelet's information about a node", () => {
    const [controlPlane] = rig.kubernetes.list("luna", "nodes") ?? [];
    assert.deepEqual(controlPlane?.metadata.labels, {
      "kubernetes.io/arch": "amd64",
      "kubernetes.io/hostname": "lunacp01",
      "kubernetes.io/os": "linux",
      "node-role.kubernetes.io/control-plane": "",
      "topology.kubernetes.io/zone": "pve01",
    });
    assert.deepEqual(controlPlane?.spec, {
      taints: [{ key: "node-role.kubernetes.io/control-plane", effect: "NoSchedule" }],
    });
  });

  function deleteWorker(): void {
    rig.kubernetes.deleteObject("luna", { apiVersion: "v1", kind: "Node", metadata: { name: "lunawk01" } });
  }

  it("keeps the node of a deleted machine with the status unknown", () => {
    readiness();
    rig.nodes = rig.nodes.slice(0, 1);
    assert.equal(readiness().lunawk01, "Unknown");
    deleteWorker();
    assert.deepEqual(Object.keys(readiness()), ["lunacp01"]);
  });

  it("only recreates a deleted node after its kubelet has restarted", () => {
    readiness();
    deleteWorker();
    assert.deepEqual(Object.keys(readiness()), ["lunacp01"]);
    rig.nodes = rig.nodes.map((node) => ({ ...node, runningSinceMs: rig.world.clock.nowMs + 1 }));
    assert.deepEqual(Object.keys(readiness()), ["lunacp01", "lunawk01"]);
  });

  it("cordons and uncordons", () => {
    const worker = () => rig.kubernetes.list("luna", "nodes")?.[1]?.spec;
    rig.kubernetes.setUnschedulable("luna", "lunawk01", true);
    assert.deepEqual(worker(), {
      unschedulable: true,
      taints: [{ key: "node.kubernetes.io/unschedulable", effect: "NoSchedule" }],
    });
    rig.kubernetes.setUnschedulable("luna", "lunawk01", false);
    assert.deepEqual(worker(), { taints: [] });
  });

  it("lists the pods of control planes and of workloads", async () => {
    await rig.create(releaseToken, rig.release("cilium"));
    rig.nodes = [...rig.nodes, nodeOf("lunawk02", "worker")];
    const pods = rig.kubernetes.list("luna", "pods") ?? [];
    const agents = pods.filter(({ metadata }) => /^cilium-[0-9a-f]{5}$/.test(metadata.name));
    assert.equal(agents.length, 3, "one agent on every node");
    assert.ok(pods.some(({ metadata }) => metadata.name === "kube-apiserver-lunacp01"));
  });

  it("removes clusters that no longer exist on any disk", async () => {
    await rig.create(releaseToken, rig.release("cilium"));
    rig.kubernetes.keepOnly(new Set(["luna"]));
    assert.equal(rig.kubernetes.cniRunning("luna"), true);
    rig.kubernetes.keepOnly(new Set());
    assert.deepEqual(rig.world.part("kubernetes", () => ({ clusters: {} })).clusters, {});
  });

  it("returns undefined for an unknown type", () => {
    assert.equal(rig.kubernetes.list("luna", "unicorns"), undefined);
    assert.deepEqual(rig.kubernetes.list("luna", "svc"), []);
  });
});
