import assert from "node:assert/strict";
import { unmetBy } from "../../../../src/operations/clients/progress.ts";
import { nodeReasons } from "../../../../src/operations/health/node-health.ts";
import { run } from "../../../../src/util/run-tool.ts";

describe("the checks tell normal phases from faults:", () => {
  const pod = { name: "kube-apiserver-a", ready: true, annotations: {}, container: "1" };
  const healthy = {
    machineStatus: { stage: "running", ready: true },
    service: { isHealthy: true },
    etcdStatus: { votes: true },
    staticPods: new Map([["kube-apiserver", {}]]),
    mirrorPods: [pod],
    ready: true,
    nodes: [{ name: "a", ready: true, message: "" }],
  };
  const cases: [answers: object, phase: string | undefined][] = [
    [{ service: { state: "Preparing", event: "Running pre state" } }, "the kubelet on a is starting"],
    [{ service: { state: "Waiting", event: "Error running Containerd(kubelet)" } }, undefined],
    [{ etcdStatus: { votes: true, alarms: [{ type: "NOSPACE" }] } }, undefined],
    [{ etcdStatus: undefined }, "etcd on a is starting"],
    [{ mirrorPods: [] }, "the API server on a is starting"],
    [{ mirrorPods: [{ ...pod, ready: false, problem: "ContainerCreating" }] }, "the API server on a is starting"],
    [{ mirrorPods: [{ ...pod, ready: false, problem: "CrashLoopBackOff" }] }, undefined],
    [{ ready: false }, "the API server on a is starting"],
    [{ nodes: [] }, "a is joining Kubernetes"],
    [{ nodes: [{ name: "a", message: "Kubelet stopped posting node status." }] }, "a is becoming ready"],
    [{ nodes: [{ name: "a", message: "container runtime is down" }] }, undefined],
  ];
  for (const [answers, phase] of cases) {
    it(`${Object.keys(answers)}: ${phase ?? "a fault"}`, async () => {
      const all = Object.entries({ ...healthy, ...answers });
      const client = Object.fromEntries(all.map(([method, answer]) => [method, async () => answer]));
      const node = { name: "a", address: "192.0.2.1", role: "controlplane" };
      assert.deepEqual(
        (await nodeReasons(node, client, client)).map((unmet) => unmet.phase),
        [phase],
      );
    });
  }

  it("a tool without an answer", async () => {
    const error = await run("sleep", ["10"], { server: "Kubernetes", timeoutSeconds: 0.01 }).catch((error) => error);
    assert.equal(unmetBy(error).phase, "Kubernetes has not answered yet");
  });
});
