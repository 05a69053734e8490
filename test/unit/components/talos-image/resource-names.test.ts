import assert from "node:assert/strict";
import { installerResources } from "../../../../components/talos-image/resource-names.ts";
import { release } from "./releases.ts";

describe("the resources of a cluster's installers", () => {
  const nodes = ["xcp01", "xwk01"].map((name) => ({ name, metal: { extensions: [] } }));
  const facts = { name: "x", release: release(), nodes };

  it("are in the cluster's image", () => {
    const [{ image, name, nodes }, ...others] = installerResources(facts);
    assert.deepEqual([image, nodes, others], ["x", ["xcp01", "xwk01"], []]);
    assert.match(name, /^x-v1\.12\.0-.*-schematic$/);
  });

  it("are in another image for the canaries, with the new release", () => {
    const canaries = { ...facts, release: { ...release(), talos: "v1.12.1" }, nodes: nodes.slice(1) };
    const [own, ofCanaries] = installerResources(facts, canaries);
    assert.deepEqual([own.nodes, ofCanaries.image, ofCanaries.nodes], [["xcp01"], "x-canaries", ["xwk01"]]);
    assert.match(ofCanaries.name, /^x-canaries-v1\.12\.1-.*-schematic$/);
  });
});
