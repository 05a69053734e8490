import assert from "node:assert/strict";
import { describeUpgradeInputs, upgradeInputs } from "../../../src/model/upgrade-inputs.ts";

describe("the inputs of a cluster's upgrade", () => {
  const planned = { talos: "v1.14.1", kubernetes: "1.36.8", installers: ["b", "a", "b"] };
  const stored = upgradeInputs(planned);
  const canaries = { nodes: ["xwk02", "xwk01"], release: { talos: "v1.14.5" } };

  it("have each image once, and no nodes", () => {
    assert.deepEqual(stored, { talos: "v1.14.1", kubernetes: "1.36.8", images: "a\nb" });
  });

  it("keep their images while only nodes come and go", () => {
    assert.deepEqual(upgradeInputs({ ...planned, installers: ["a", "c"] }, stored), stored);
    assert.equal(upgradeInputs({ ...planned, talos: "v1.14.5", installers: ["c"] }, stored).images, "c");
  });

  for (const [change, text] of [
    [{}, ""],
    [{ installers: ["c"] }, "images"],
    [{ talos: "v1.14.5", installers: ["c"] }, "Talos v1.14.1 -> v1.14.5"],
    [{ kubernetes: "1.37.1", installers: ["c"] }, "Kubernetes 1.36.8 -> 1.37.1, images"],
    [{ canaries, installers: ["a", "c"] }, "Talos v1.14.5 on xwk01, xwk02"],
  ]) {
    it(`describe a change as "${text}"`, () => {
      assert.equal(describeUpgradeInputs(stored, upgradeInputs({ ...planned, ...change })), text);
    });
  }

  it("describe the return of canaries", () => {
    assert.equal(describeUpgradeInputs(upgradeInputs({ ...planned, canaries }), stored), "no canaries");
  });
});
