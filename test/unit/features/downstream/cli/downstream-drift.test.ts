import assert from "node:assert/strict";
import { downstreamDrift, downstreamPauses } from "../../../../../src/features/downstream/cli/downstream-drift.ts";
import { resourceTypes } from "../../../../../src/operations/clients/custom-objects.ts";
import { fakeKubectl } from "../../../../support/kubectl.ts";
import { exampleCluster } from "../resources/example.ts";

function machine(name: string, status = "True", phase = "Running"): object {
  return {
    metadata: { name, labels: name.startsWith("plane") ? { "cluster.x-k8s.io/control-plane": "" } : {} },
    spec: { clusterName: "media" },
    status: { phase, conditions: [{ type: "Ready", status, message: "* NodeHealthy:\n  no answer" }] },
  };
}

describe("drift of downstream clusters", () => {
  const kubectl = fakeKubectl();
  const media = exampleCluster("media").config;
  async function driftOf(items: object[], config = media): Promise<string> {
    kubectl.respond = () => JSON.stringify({ items });
    return (await downstreamDrift("kubeconfig", "sol", { media: config })).drift.join();
  }

  it("names lost control planes and workers", async () => {
    assert.match(
      await driftOf([machine("plane", "Unknown")]),
      /no ready control plane: plane .*: no answer\); see docs/,
    );
    assert.match(await driftOf([machine("worker")]), /no ready control plane: none exists/);
    assert.match(await driftOf([machine("plane1"), machine("plane2", "False")]), /not ready: plane2 .*; see docs/);
    assert.match(
      await driftOf([machine("plane"), machine("worker", "False")]),
      /not ready: worker .*\); for the cause, run `.* status sol`$/,
    );
    assert.match(await driftOf([]), /media has no machines; for the cause, run `.* status sol`$/);
  });

  it("ignores scaling, and a cluster that its tenant has not created", async () => {
    const scaling = [machine("new", "False", "Provisioning"), machine("old", "False", "Deleting")];
    assert.equal(await driftOf([machine("plane"), ...scaling]), "");
    assert.equal(await driftOf([], { ...media, createdBy: "tenant" }), "");
  });

  it("names a check that fails while the management cluster answers", async () => {
    for (const [type, expected] of [
      [resourceTypes.cluster, /^cannot check whether a downstream cluster is paused: .*forbidden$/],
      [resourceTypes.controlPlane, /^cannot check whether a downstream cluster waits for `up`: .*forbidden$/],
    ] as const) {
      kubectl.respond = (args) => (args.includes(type) ? new Error("forbidden") : JSON.stringify({ items: [] }));
      assert.match((await downstreamPauses("kubeconfig", "sol")).failures.join(), expected);
    }
    kubectl.respond = () => new Error("connection refused");
    assert.deepEqual(await downstreamPauses("kubeconfig", "sol"), { drift: [], failures: [] });
  });

  it("is unknown if Cluster API does not answer", async () => {
    kubectl.respond = () => new Error("connection refused");
    assert.deepEqual(await downstreamDrift("kubeconfig", "sol", { media }), {
      drift: [],
      failures: ["cannot read the machines of media from Cluster API"],
    });
  });
});
