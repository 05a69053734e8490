import assert from "node:assert/strict";
import { clusterObjects } from "../../../../../src/features/downstream/resources/cluster-plan.ts";
import type { Deployed } from "../../../../../src/model/facts.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { checkCluster } from "../../../../../src/program/plan/plan.ts";
import { platformConfig } from "../../../../support/platform.ts";
import { testCluster, testShared } from "../../../../support/site.ts";

function check(downstream: object, cluster: object = {}, deployed?: Deployed) {
  const clusters = { lab: { id: 5, createdBy: "tenant", ...cluster } };
  const sol = testCluster(
    platformConfig({ crossplane: true, vault: true, clusters, ...downstream }, { crossplane: true }),
  );
  return checkCluster("sol", { shared: testShared(), clusters: { sol } }, deployed ? { deployed } : {});
}

describe("a downstream cluster that a tenant creates", () => {
  it("gets everything that Orrery's own gets, except the cluster itself", () => {
    const objects = (cluster: object) => {
      const { plan, problems } = check({ apps: "push" }, cluster);
      assert.deepEqual(problems, []);
      return plan?.downstream?.clusters.flatMap(clusterObjects) ?? [];
    };
    const [request, ...rest] = objects({ createdBy: "orrery", writeAs: "tenant-cluster" });
    assert.equal(request?.kind, "TenantCluster");
    assert.ok(rest.some(({ metadata }) => metadata.name === "lab-vault"));
    assert.deepEqual(objects({}), rest);
  });

  const running = {
    nodes: new Map(),
    urns: [],
    resources: StoredResources.none,
    clusterNames: ["sol"],
    downstream: new Map([["lab", { talos: "v1.12", kubernetes: "1.32.10" }]]),
  };
  for (const [message, downstream, cluster, deployed] of [
    [/^requires the API for tenants$/, { crossplane: false }],
    [/^cannot be used with takesOver/, { delivery: "git", takesOver: true }],
    [/^leaves the machines to the tenant/, {}, { workers: { min: 1, max: 2 } }],
    [/^cannot be set, because Orrery has created lab$/, {}, {}, running],
  ] as const) {
    it(`is refused: ${message.source}`, () => {
      const found = check(downstream, cluster, deployed as never).problems.filter(({ path }) =>
        /createdBy$/.test(path),
      );
      assert.equal(found.length, 1);
      assert.match(found[0]?.message ?? "", message);
    });
  }
});
