import assert from "node:assert/strict";
import { KubernetesNodes } from "../../../../src/operations/clients/kubernetes-nodes.ts";
import { stateOf } from "../../../../src/operations/health/node-states.ts";

describe("node states", () => {
  it("parses ready, cordoned and silent nodes", async () => {
    const node = (name: string, ready: string, unschedulable?: boolean) => ({
      metadata: { name },
      spec: { unschedulable },
      status: { conditions: [{ type: "Ready", status: ready }] },
    });
    const items = [node("a", "True"), node("b", "False"), node("c", "True", true), { metadata: { name: "d" } }];
    const nodes = await new KubernetesNodes(async () => JSON.stringify({ items })).nodes();
    assert.deepEqual(nodes.map(stateOf), ["ready", "not ready", "ready, cordoned", "not ready"]);
  });
});
