import assert from "node:assert/strict";
import { readApis } from "../../../../src/operations/charts/cluster-apis.ts";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import { openRig, type Rig } from "./operations-rig.ts";

describe("the APIs of a cluster in the lab", () => {
  let rig: Rig;
  before(async () => {
    rig = await openRig("v1.13.9", [11]);
  });
  after(() => rig.close());

  it("include versions and kinds", async () => {
    const apis = await readApis(await new LiveCluster(rig.options.cluster).kubeconfig());
    for (const api of ["apps/v1", "apps/v1/Deployment", "v1/Node"]) assert.ok(apis.includes(api), api);
  });
});
