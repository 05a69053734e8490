import assert from "node:assert/strict";
import { waitForWorkers } from "../../../../../src/features/downstream/operations/worker-rollout.ts";
import { resourceTypes } from "../../../../../src/operations/clients/custom-objects.ts";
import type { Kubectl } from "../../../../../src/operations/clients/kubectl.ts";

const template = { version: "v1.33.4", infrastructureRef: { name: "a" }, bootstrap: { configRef: { name: "a" } } };
const changes = [
  { version: "v1.34.0" },
  { infrastructureRef: { name: "b" } },
  { bootstrap: { configRef: { name: "b" } } },
];

/** Has the status that Cluster API reports directly after a change. @param sets of the only worker, for each request */
function management(change: object, ...sets: string[]): Kubectl {
  const status = { observedGeneration: 2, conditions: [{ type: "RollingOut", status: "False" }] };
  const object = (name: string, own: object) => ({
    ...{ metadata: { name, generation: 2 }, status },
    spec: { template: { spec: { ...template, ...own } } },
  });
  const worker = (set = "old") => ({
    metadata: { name: `${set}-worker`, labels: { "cluster.x-k8s.io/set-name": `media-workers-${set}` } },
    spec: { clusterName: "media" },
  });
  return async (_verb, type) => {
    if (type === resourceTypes.machine) return JSON.stringify({ items: [worker(sets.shift())] });
    if (type === resourceTypes.deployment) return JSON.stringify({ items: [object("media-workers", change)] });
    return JSON.stringify({ items: [object("media-workers-old", {}), object("media-workers-new", change)] });
  };
}

describe("waitForWorkers", () => {
  it("names a worker with an earlier template, although its deployment reports no rollout", async () => {
    for (const change of changes)
      await assert.rejects(waitForWorkers(management(change), "media", 0), /not been replaced: old-worker \(/);
  });

  it("ends when that worker is gone", () => waitForWorkers(management(changes[0], "old", "new"), "media", 60));

  it("waits neither for a failed worker with the current template, nor for another pool", async () => {
    await waitForWorkers(management({}), "media", 0);
    await waitForWorkers(management(changes[0]), "media", 0, "media-workers-gpu");
  });

  it("does not treat a failed request as the end", () =>
    assert.rejects(
      waitForWorkers(() => Promise.reject(new Error("connection refused")), "media", 0),
      /connection refused/,
    ));
});
