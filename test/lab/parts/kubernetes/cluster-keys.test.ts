import assert from "node:assert/strict";
import * as fc from "fast-check";
import { downstreamKey, parseClusterKey } from "../../../../src/lab/kubernetes/cluster-keys.ts";
import { Clusters } from "../../../../src/lab/kubernetes/clusters.ts";
import { emptyWorld } from "../../../../src/lab/world/store.ts";
import { World } from "../../../../src/lab/world/world.ts";
import { awkwardId, clusterId } from "../../../support/chance.ts";
import { exampleCluster } from "../../../unit/features/downstream/resources/example.ts";
import { ClusterApiRig } from "./cluster-api-rig.ts";

describe("clusters with any ID that Talos generates", () => {
  const options = { seed: 1, numRuns: 200, examples: [[awkwardId]] as [string][] };

  it("are distinct from their downstream clusters", async () => {
    const property = fc.property(clusterId, (id) => {
      assert.deepEqual(parseClusterKey(id), { clusterId: id });
      assert.deepEqual(parseClusterKey(downstreamKey(id, "dev-2")), { clusterId: id, downstream: "dev-2" });
    });
    await fc.assert(property, options);
  });

  it("keep their objects until no disk contains them", async () => {
    const property = fc.property(clusterId, (id) => {
      const world = new World(emptyWorld(), () => undefined);
      const clusters = new Clusters(world, { hasApi: () => true, runningNodes: () => [] });
      const keys = () => Object.keys(world.state.parts.kubernetes?.clusters ?? {});
      clusters.api(id).create({ apiVersion: "v1", kind: "Namespace", metadata: { name: "shop" } });
      clusters.refresh(id);
      clusters.api(downstreamKey(id, "dev"));
      clusters.keepOnly(new Set([id]));
      assert.deepEqual(keys(), [id, `${id}/dev`]);
      assert.ok(clusters.api(id).get("v1", "Namespace", "shop"));
      clusters.keepOnly(new Set());
      assert.deepEqual(keys(), []);
    });
    await fc.assert(property, options);
  });

  it("create downstream clusters", async () => {
    const rig = new ClusterApiRig(awkwardId);
    rig.write(exampleCluster("media", { workers: 2 }));
    await rig.pass(1200);
    assert.equal(rig.machines("media-workers").length, 2);
    assert.deepEqual(Object.keys(rig.world.state.parts.kubernetes?.clusters ?? {}), [awkwardId, `${awkwardId}/media`]);
  });
});
