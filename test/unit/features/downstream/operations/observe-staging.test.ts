import assert from "node:assert/strict";
import { mock } from "node:test";
import { observeDownstream } from "../../../../../src/features/downstream/operations/observe-staging.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { LiveCluster } from "../../../../../src/operations/clients/live-cluster.ts";
import { observeStaging } from "../../../../../src/operations/upgrade/observe-staging.ts";
import { deployedIn } from "../../../../../src/program/read/deployed.ts";

describe("a downstream cluster of staging that has no resources in the state", () => {
  const kubectl = async (...args) => (args.join().includes("media") ? assert.fail("no route") : '{"items":[]}');
  before(() => {
    mock.method(LiveCluster.prototype, "kubeconfig", async () => "");
    mock.method(LiveCluster.prototype, "send", (args) => kubectl(...args));
  });
  after(() => mock.restoreAll());

  async function problemWith(outputs) {
    const deployed = {
      ...deployedIn(StoredResources.none),
      outputs: () => ({ downstream: { clusters: ["media"] }, ...outputs }),
    };
    const problemOf = await observeStaging("luna", deployed, { addons: [] }, (staging) =>
      observeDownstream(staging, () => [{ name: "reloader" }]),
    );
    return problemOf(["reloader"]);
  }

  it("holds back production if Git creates it, and it cannot be read", async () => {
    assert.match(await problemWith({}), /^cluster luna\/media is not available: .*no route/);
  });

  it("holds back nothing if it is left to a tenant", async () => {
    assert.equal(await problemWith({ tenantClusters: { media: "kind: TenantCluster" } }), undefined);
  });
});
