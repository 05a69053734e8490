import assert from "node:assert/strict";
import { clusterApiProblems } from "../../../../../src/features/downstream/guards/cluster-api-versions.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { deployedIn } from "../../../../../src/program/read/deployed.ts";
import { check, clusterWith, deploy, sharedWith } from "../../../program/plan/images/site.ts";

describe("a Kubernetes version that Cluster API does not support", () => {
  const management = { addons: { "cert-manager": true, "cluster-api-operator": true } };
  const release = { talos: "v1.14.1", kubernetes: "1.37.4", charts: { "cluster-api": "v1.12.10" } };

  it("is refused for a new management cluster", () => {
    assert.deepEqual(check(management, release, deployedIn(StoredResources.none)).problems, [
      "release: has Kubernetes 1.37, which Cluster API v1.12.10 does not support (expected a release with Kubernetes 1.31 to 1.36; or set charts.cluster-api in the release stable to a version that supports it)",
    ]);
    assert.deepEqual(
      check(management, { ...release, kubernetes: "1.36.8" }, deployedIn(StoredResources.none)).problems,
      [],
    );
    assert.deepEqual(check({}, release, deployedIn(StoredResources.none)).problems, []);
  });

  it("depends on the patch version of Cluster API", () => {
    const isRefused = (kubernetes: string) => (version: string) =>
      clusterApiProblems({ facts: { release: { kubernetes } }, addons: [] }, {}, {}, version).length > 0;
    const versions = ["v1.14.5", "v1.14.6", "v1.14.10", "v1.15.0", "v1.15.1", "v1.16.0", ""];
    assert.deepEqual(versions.filter(isRefused("1.38.0")), ["v1.14.5", "v1.15.0"]);
    assert.deepEqual(versions.filter(isRefused("1.33.1")), ["v1.15.0", "v1.15.1"]);
  });

  it("is a warning for a deployed one", () => {
    const { problems, plan } = check(management, release, deploy(management, release));
    assert.deepEqual([problems, plan.tolerated?.map(({ path }) => path)], [[], ["release"]]);
  });

  it("does not stop the recovery of one that has lost all nodes", () => {
    assert.deepEqual(
      check(management, release, { ...deployedIn(StoredResources.none), hasSecrets: true }).problems,
      [],
    );
  });

  it("is found in the release of a downstream cluster", () => {
    const config = clusterWith({ release: "older", downstream: { clusters: { dev: { id: 1, release: "stable" } } } });
    const problems = clusterApiProblems(
      check(management, { charts: release.charts }).plan,
      config,
      sharedWith(release),
    );
    assert.deepEqual(
      problems.map(({ path }) => path),
      ["downstream.clusters.dev.release"],
    );
  });
});
