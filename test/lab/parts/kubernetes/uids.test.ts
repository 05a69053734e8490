import assert from "node:assert/strict";
import { ClusterApi } from "../../../../src/lab/kubernetes/api.ts";
import { newCluster } from "../../../../src/lab/kubernetes/state.ts";
import { emptyWorld } from "../../../../src/lab/world/store.ts";
import { World } from "../../../../src/lab/world/world.ts";

describe("UIDs in the lab", () => {
  for (const name of ["kube-system", "talos-backup"]) {
    it(`differ for ${name} in a cluster that is built again by the same steps at the same time`, () => {
      const build = () => {
        const api = new ClusterApi(new World(emptyWorld(), () => undefined), newCluster());
        api.create({ apiVersion: "v1", kind: "Namespace", metadata: { name: "talos-backup" } });
        return api.get("v1", "Namespace", name)?.metadata.uid;
      };
      assert.notEqual(build(), build());
    });
  }
});
