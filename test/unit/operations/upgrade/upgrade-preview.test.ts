import assert from "node:assert/strict";
import { describeTalos } from "../../../../src/operations/upgrade/upgrade-preview.ts";

describe("the Talos versions in the preview of an upgrade", () => {
  const node = (from, to) => ({ running: { talos: from }, next: { talos: to } });

  it("show a change if two nodes swap their versions, as when the canary changes", () => {
    const nodes = [node("v1.14.0", "v1.14.1"), node("v1.14.1", "v1.14.0")];
    assert.equal(describeTalos(nodes), "v1.14.0, v1.14.1 -> v1.14.0, v1.14.1");
  });

  it("show a change if only one node keeps its version", () => {
    const nodes = [node("v1.14.1", "v1.14.1"), node("v1.14.0", "v1.14.1")];
    assert.equal(describeTalos(nodes), "v1.14.0, v1.14.1 -> v1.14.1");
  });
});
