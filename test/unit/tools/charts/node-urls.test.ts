import assert from "node:assert/strict";
import { nodeUrlProblems } from "../../../../tools/charts/node-urls.ts";

describe("URLs with the IPv6 address of a node", () => {
  it("need brackets, except for Spegel's first target", () => {
    const args = ["--mirror-targets", "http://$(NODE_IP):1", "http://$(NODE_IP):2", "http://[$(NODE_IP)]:3"];
    assert.deepEqual(nodeUrlProblems([{ spec: { initContainers: [{ args }] } }]), [
      "the argument http://$(NODE_IP):2 has no brackets around the node's IPv6 address",
    ]);
  });
});
