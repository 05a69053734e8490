import assert from "node:assert/strict";
import { repositoryObjects } from "../../../../../src/features/downstream/resources/cluster-plan.ts";
import { deployedDownstream } from "../../../../../src/features/downstream/resources/deployed.ts";
import { announcedInFiles } from "../../../../../src/features/gitops/cli/render/harmful-commits.ts";
import { repositoryPart } from "../../../../../src/features/gitops/plan/git-repository.ts";
import { chartKey, plannedCharts } from "../../../../../src/program/charts/planned-charts.ts";
import {
  type EarlierVersions,
  irreversibleSteps,
} from "../../../../../src/program/guards/upgrades/irreversible-steps.ts";
import { type ClusterPlan, checkCluster } from "../../../../../src/program/plan/plan.ts";
import { testCluster, testShared } from "../../../../support/site.ts";

const old = { talos: "v1.13.8", kubernetes: "1.34.3", cilium: "1.19.5", image: { source: "factory" } };
const minors = { talos: "v1.14.1", kubernetes: "1.35.12" };
const stepsIn = (cluster: string): string[] => [
  `Talos in ${cluster}: the upgrade from ${cluster === "sol" ? "v1.13.8 to v1.14.1" : "v1.13 to v1.14"} cannot be undone`,
  `Kubernetes in ${cluster}: the upgrade from 1.34.3 to 1.35.12 cannot be undone`,
];

function planned(release = {}, settings = {}, more = {}): ClusterPlan {
  const addons = { "cert-manager": true, "cluster-api-operator": true, sveltos: true, crossplane: true, ...more };
  const downstream = { proxmox: { url: "https://pve01.example.net:8006" }, clusters: { media: { id: 1 } } };
  const extensions = ["iscsi-tools", "util-linux-tools"].map((name) => ({ name: `siderolabs/${name}` }));
  const shared = testShared({ releases: { stable: { ...old, extensions, ...release } } });
  const sol = testCluster({ addons, downstream: { ...downstream, ...settings } });
  const { plan, problems } = checkCluster("sol", { shared, clusters: { sol } });
  return plan ?? assert.fail(JSON.stringify(problems));
}

function versionsOf(plan: ClusterPlan): EarlierVersions {
  const charts = new Map(plannedCharts(plan).map((each) => [chartKey(each), each.chart.version]));
  const downstream = deployedDownstream(repositoryObjects(plan.downstream ?? assert.fail()));
  return { release: plan.facts.release, downstream, charts: (chart) => charts.get(chartKey(chart)) };
}

describe("the steps that cannot be undone", () => {
  for (const writeAs of ["cluster-api", "tenant-cluster"]) {
    it(`include minor versions of Talos and Kubernetes, also of a downstream ${writeAs}`, () => {
      const steps = irreversibleSteps(planned(minors, { writeAs }), versionsOf(planned({}, { writeAs })));
      assert.deepEqual(steps, [...stepsIn("sol"), ...stepsIn("media")]);
    });
  }

  it("exclude a first installation, patches, and a minor version of Cilium", () => {
    const next = planned({ talos: "v1.13.9", kubernetes: "1.34.4", cilium: "1.20.5" });
    assert.deepEqual(irreversibleSteps(next, versionsOf(planned())), []);
    assert.deepEqual(irreversibleSteps(next, { charts: () => undefined }), []);
  });

  it("follow the upgrade path of each chart and provider", () => {
    const withCharts = (core: string, version: string): ClusterPlan =>
      planned({ charts: { "cluster-api": core } }, {}, { longhorn: { chart: { version } } });
    const before = versionsOf(withCharts("1.12.10", "1.12.0"));
    assert.deepEqual(irreversibleSteps(withCharts("1.12.11", "1.12.0"), before), []);
    assert.deepEqual(irreversibleSteps(withCharts("1.14.2", "1.12.1"), before), [
      "add-on longhorn: the upgrade from 1.12.0 to 1.12.1 cannot be undone; to postpone it, set addons.longhorn.chart.version to 1.12.0",
      "provider cluster-api: the upgrade from v1.12.10 to v1.14.2 cannot be undone; to postpone it, set releases.stable.charts.cluster-api to v1.12.10 in Pulumi.shared.yaml",
    ]);
  });

  it("include the first control plane that becomes a canary, but no worker", () => {
    const plan = planned();
    const [before, release] = [versionsOf(plan), { ...plan.facts.release, ...minors }];
    const canaries = { nodes: ["solcp01"], release };
    assert.deepEqual(irreversibleSteps(plan, before, canaries), stepsIn("sol").slice(0, 1));
    assert.deepEqual(irreversibleSteps(plan, { ...before, canaries }, canaries), []);
    assert.deepEqual(irreversibleSteps(plan, before, { nodes: ["solwk01"], release }), []);
  });

  it("are found in the files of clusters that only Git has", () => {
    const before = planned({}, { delivery: "git" });
    const earlier = repositoryPart(before.facts, before.addons, before).files;
    assert.deepEqual(
      announcedInFiles(planned(minors, { delivery: "git" }), earlier).map(({ text }) => text),
      stepsIn("media"),
    );
    assert.deepEqual(announcedInFiles(before, earlier), []);
  });
});
