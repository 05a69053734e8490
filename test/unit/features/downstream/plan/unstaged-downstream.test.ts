import assert from "node:assert/strict";
import { unstagedInFiles } from "../../../../../src/features/downstream/cli/render/warnings.ts";
import { unstagedWarnings } from "../../../../../src/features/downstream/plan/unstaged-downstream.ts";
import { repositoryObjects } from "../../../../../src/features/downstream/resources/cluster-plan.ts";
import { deployedDownstream } from "../../../../../src/features/downstream/resources/deployed.ts";
import { repositoryPart } from "../../../../../src/features/gitops/plan/git-repository.ts";
import { versionsIn } from "../../../../../src/program/charts/stored-charts.ts";
import { type ClusterPlan, checkCluster } from "../../../../../src/program/plan/plan.ts";
import { testCluster, testShared } from "../../../../support/site.ts";

const old = { talos: "v1.14.1", kubernetes: "1.35.12", cilium: "1.20.5", image: { source: "factory" } };
const newer = { talos: "v1.14.2", kubernetes: "1.36.8", cilium: "1.20.6" };
const warning = /^the cluster media gets Talos v1.14.2, Kubernetes 1.36.8, cilium 1.20.6 without waiting for luna/;

function planned(settings: object, plain = {}, stable = {}): ClusterPlan {
  const addons = { "cert-manager": true, "cluster-api-operator": true, sveltos: true, crossplane: true };
  const clusters = { media: { id: 1, release: "plain" } };
  const downstream = { proxmox: { url: "https://pve01.example.net:8006" }, clusters, ...settings };
  const shared = testShared({ releases: { stable: { ...old, ...stable }, plain: { ...old, ...plain } } });
  const sol = testCluster({ after: "luna", addons, downstream });
  return checkCluster("sol", { shared, clusters: { sol } }).plan ?? assert.fail();
}

describe("a downstream cluster with its own release", () => {
  for (const writeAs of ["cluster-api", "tenant-cluster"]) {
    it(`gets a warning only if it overtakes the staging cluster, as ${writeAs}`, () => {
      const [before, next] = [planned({ writeAs }), planned({ writeAs }, newer)];
      const objects = repositoryObjects(before.downstream ?? assert.fail());
      const warned = (plan: ClusterPlan): string[] =>
        unstagedWarnings(plan, deployedDownstream(objects), versionsIn(objects));
      assert.match(warned(next).join(), warning);
      const withoutStaging = { ...next, config: { ...next.config, after: undefined } };
      assert.deepEqual([before, withoutStaging, planned({ writeAs }, newer, newer)].flatMap(warned), []);
    });
  }

  it("gets it from render, whose plan does not show if the management cluster waits", () => {
    const before = planned({ delivery: "git" });
    const earlier = repositoryPart(before.facts, before.addons, before).files;
    assert.match(unstagedInFiles({ ...planned({ delivery: "git" }, newer, newer), earlier }).join(), warning);
    assert.deepEqual(unstagedInFiles({ ...before, earlier }), []);
  });
});
