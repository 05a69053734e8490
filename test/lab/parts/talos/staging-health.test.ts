import assert from "node:assert/strict";
import type { Deployed } from "../../../../src/model/facts.ts";
import { StoredResources } from "../../../../src/model/stored-resources.ts";
import { healthProblem } from "../../../../src/operations/observed/deployed-nodes.ts";
import { openRig, type Rig } from "./operations-rig.ts";

describe("the cluster that another one waits for", () => {
  let rig: Rig;
  afterEach(() => rig.close());

  it("must run the new versions on its nodes, whatever its state says", async () => {
    rig = await openRig("v1.13.8", [11]);
    const { cluster } = rig.options;
    const talosconfig = await cluster.talosconfig();
    const deployed = {
      release: { talos: cluster.talos },
      nodes: new Map(cluster.nodes.map(({ name, address, role }) => [name, { address, role }])),
      talosconfig: () => talosconfig,
      resources: StoredResources.none,
    } as unknown as Deployed;
    assert.equal(await healthProblem("luna", deployed, { talos: "v1.13.8", kubernetes: "1.31.0" }), undefined);
    assert.equal(
      await healthProblem("luna", deployed, { talos: "v1.13.9" }),
      "nodes of cluster luna do not run the new release: node11 has v1.13.8",
    );
  });
});
