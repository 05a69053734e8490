import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { useAddonsOf } from "../../../../../src/addons/plan/addon-folder.ts";
import { partsOf } from "../../../../../src/cli/outdated/versioned-parts.ts";
import { checkCluster as checkValue } from "../../../../../src/config/check-value.ts";
import type { StackFiles } from "../../../../../src/config/index.ts";
import { readStackFiles } from "../../../../../src/config/load.ts";
import { valueAt } from "../../../../../src/config/schema-tree.ts";
import { repositoryPart } from "../../../../../src/features/gitops/plan/git-repository.ts";
import type { KubernetesObject } from "../../../../../src/model/facts.ts";
import { releasedCharts } from "../../../../../src/program/plan/charts.ts";
import { type ClusterPlan, checkCluster, planCluster } from "../../../../../src/program/plan/plan.ts";
import { namedChartProblems } from "../../../../../src/program/plan/release-charts.ts";
import { fleet } from "../../../../support/fleet.ts";
import { platformConfig } from "../../../../support/platform.ts";
import { testCluster, testShared } from "../../../../support/site.ts";

const repository = "https://charts.example.net";
const velero = { chart: { repository, version: "11.0.0" } };

/** The cluster `dev` has the label that would select an add-on of the catalogue. */
function filesOf(addons: object, downstream: object = {}): StackFiles {
  const clusters = { media: { id: 1, addons }, dev: { id: 2, labels: { velero: "true" } } };
  return {
    shared: { ...testShared(), releases: structuredClone(readStackFiles(fleet).shared.releases) },
    clusters: { sol: testCluster(platformConfig({ clusters, ...downstream }, { crossplane: true })) },
  };
}
const planned = (addons: object, downstream?: object): ClusterPlan => planCluster("sol", filesOf(addons, downstream));
const mentioning = ({ downstream }: ClusterPlan, text: string): KubernetesObject[] =>
  downstream?.platform.filter((object) => JSON.stringify(object).includes(text)) ?? [];
const namesOf = (objects: KubernetesObject[]): string[] => objects.map(({ metadata }) => metadata.name).sort();

describe("own add-ons of downstream clusters", () => {
  for (const settings of [{}, { platform: "argocd" }, { crossplane: true, writeAs: "tenant-cluster" }]) {
    it(`reach only their cluster, and leave its objects unchanged, with ${JSON.stringify(settings)}`, () => {
      const plan = planned({ velero }, settings);
      assert.deepEqual(namesOf(mentioning(plan, repository)), ["media-velero"]);
      for (const { spec } of mentioning(plan, "velero").filter(({ kind }) => kind !== "ConfigMap")) {
        assert.match(JSON.stringify(spec), /"matchLabels":\{"cluster.x-k8s.io\/cluster-name":"media"\}/);
      }
      assert.deepEqual(plan.downstream?.clusters, planned({}, settings).downstream?.clusters);
    });

    it(`have no shared profile if all clusters have them, with ${JSON.stringify(settings)}`, () => {
      const plan = planned({ velero: { values: { bucket: "films" } } }, { ...settings, addons: { velero } });
      assert.deepEqual(namesOf(mentioning(plan, repository)), ["dev-velero", "media-velero"]);
      assert.match(namesOf(mentioning(plan, "films")).join(), /^media-velero(-values)?$/);
    });
  }

  for (const crossplane of [false, true]) {
    it(`are not a dependency of a shared profile, ${crossplane ? "with" : "without"} tenants`, () => {
      const provides = ["default-storage-class", "storage-class:fast"];
      const plan = planned({ velero: { ...velero, provides }, seaweedfs: true }, { crossplane });
      const names = namesOf(mentioning(plan, "media-velero"));
      assert.ok(
        names.some((name) => name.startsWith("media-seaweedfs")),
        names.join(),
      );
      assert.deepEqual(
        names.filter((name) => !name.startsWith("media-")),
        [],
      );
      assert.equal(mentioning(plan, "downstream-seaweedfs").length > 0, crossplane);
    });
  }

  it("can precede Cilium in one cluster, without breaking the profiles of another", () => {
    const early = { one: velero, two: velero, three: velero, cilium: { after: ["one", "two", "three"] } };
    const clusters = { dev: { id: 2, addons: { reloader: true } }, media: { id: 1, addons: early } };
    const objects = planned({}, { clusters }).downstream?.platform ?? [];
    const needsOf = (object?: object): string[] => (valueAt(object, ["spec", "dependsOn"]) ?? []) as string[];
    assert.ok(needsOf(objects.find(({ metadata }) => metadata.name === "media-cilium")).includes("media-one"));
    assert.deepEqual(
      objects.flatMap(needsOf).filter((name) => !namesOf([...objects]).includes(name)),
      [],
    );
  });

  it("cannot precede an add-on that tenants get", () => {
    const addons = { velero, cilium: { after: ["velero"] } };
    assert.throws(() => planned(addons, { crossplane: true }), /cilium.after: cannot name your own add-on velero/);
  });

  it("are the only ones that Sveltos can order in opposite ways", () => {
    const clusters = {
      media: { id: 1, addons: { reloader: true, spegel: { after: ["reloader"] } } },
      dev: { id: 2, addons: { spegel: true, reloader: { after: ["spegel"] } } },
    };
    assert.throws(() => planned({}, { clusters }), /opposite ways: reloader -> spegel -> reloader/);
  });

  for (const platform of ["sveltos", "argocd"]) {
    it(`are not needed to add an object to an add-on of the catalogue, with ${platform}`, () => {
      const metadata = { name: "films", annotations: { "argocd.argoproj.io/sync-options": "Prune=false" } };
      const cilium = { after: ["velero"], manifests: [{ apiVersion: "v1", kind: "ConfigMap", metadata }] };
      const plan = planned({ velero, cilium }, { platform, delivery: "git" });
      const files = Object.values(repositoryPart(plan.facts, plan.addons, plan).files);
      assert.match(String(files.find((text) => text.includes("films"))), /Prune=false/);
    });
  }

  it("can have another order in each cluster", () => {
    const clusters = {
      media: { id: 1, addons: { one: velero, two: { ...velero, after: ["one"] } } },
      dev: { id: 2, addons: { two: velero, one: { ...velero, after: ["two"] } } },
    };
    const objects = planned({}, { clusters }).downstream?.platform ?? [];
    const needed = objects.flatMap((object) => (valueAt(object, ["spec", "dependsOn"]) ?? []) as string[]);
    assert.deepEqual(
      needed.filter((name) => !namesOf([...objects]).includes(name)),
      [],
    );
  });

  for (const platform of ["sveltos", "argocd"]) {
    it(`are rendered for ${platform}, with the manifests of their files`, () => {
      const addons = { velero: { ...velero, manifests: [{ file: "map.yaml" }] } };
      const downstream = { platform, delivery: "git", clusters: { media: { id: 1, addons } } };
      const text = "{ apiVersion: v1, kind: ConfigMap, metadata: { name: from-a-file } }";
      const value = { id: 101, release: "stable", ...platformConfig(downstream) };
      const { config, problems } = checkValue(value, "Pulumi.sol.yaml", "sol", undefined, () => ({ text }));
      assert.deepEqual(problems, []);
      const files = filesOf({});
      Object.assign(files.clusters.sol ?? {}, { downstream: config?.downstream });
      const plan = planCluster("sol", files);
      const rendered = Object.values(repositoryPart(plan.facts, plan.addons, plan).files).join();
      assert.ok(rendered.includes(repository) && rendered.includes("from-a-file"));
    });
  }

  it("keep the option that protects an object from pruning", () => {
    const metadata = { name: "films", annotations: { "argocd.argoproj.io/sync-options": "Prune=false" } };
    const manifests = [{ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata }];
    const plan = planned({ films: { manifests } }, { platform: "argocd" });
    const files = Object.entries(repositoryPart(plan.facts, plan.addons, plan).files);
    assert.match(String(files.find(([path]) => path.includes("media-films/templates"))), /Prune=false,SkipDryRun/);
  });

  it("get no other objects, and are not offered to tenants unused, if their file is named crossplane-helm", () => {
    const project = mkdtempSync(join(tmpdir(), "orrery-addons-"));
    const text = `import { defineAddon, noSettings } from "${new URL("../../../../../src/addons/addon.ts", import.meta.url)}";
      export default defineAddon({ description: "x", sources: [], namespace: { name: "default" }, settings: noSettings,
        objects: () => [{ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "of-the-site" } }] });`;
    try {
      mkdirSync(join(project, "addons"));
      writeFileSync(join(project, "addons/crossplane-helm.mjs"), text);
      useAddonsOf(project);
      const addons = planned({ "crossplane-helm": true }).downstream?.addons.media;
      assert.equal(addons?.find(({ name }) => name === "crossplane-helm")?.objects.length, 1);
      assert.deepEqual(mentioning(planned({}, { crossplane: true }), "of-the-site"), []);
    } finally {
      rmSync(project, { recursive: true });
      useAddonsOf(project);
    }
  });

  it("are known to `outdated`, and are not in vendor/", () => {
    const plan = planned({ velero });
    const { place } = partsOf("sol", plan).find(({ name }) => name === "velero") ?? assert.fail();
    assert.deepEqual(place.paths, [["downstream", "clusters", "media", "addons", "velero", "chart", "version"]]);
    assert.ok(releasedCharts(plan).every(({ chart }) => chart.name !== "velero"));
  });

  it("can have the version of their release", () => {
    const files = filesOf({ velero: { chart: { repository } } });
    for (const release of Object.values(files.shared.releases)) release.charts = { velero: "11.7.7" };
    assert.deepEqual(namedChartProblems(files), []);
    assert.deepEqual(namesOf(mentioning(planCluster("sol", files), "11.7.7")), ["media-velero"]);
  });

  for (const [path, addons] of Object.entries({
    "velero.chart.path": { velero: { chart: { path: "charts/velero" } } },
    "velero.chart": { velero: { chart: { version: "11.0.0" } } },
    "velero.delivery": { velero: { ...velero, delivery: "direct" } },
    "velero.provides": { velero: { ...velero, provides: ["cni"] } },
    "velero.keepNamespace": { velero: { ...velero, keepNamespace: true } },
    "reloader.namespace": { reloader: { namespace: "tools" } },
    "reloader.chart.repository": { reloader: { chart: { repository } } },
    apps: { apps: velero },
  })) {
    it(`get one error for ${path}`, () => {
      const paths = (files: StackFiles): string[] => checkCluster("sol", files).problems.map((each) => each.path);
      assert.deepEqual(paths(filesOf(addons)), [`orrery:cluster.downstream.clusters.media.addons.${path}`]);
      assert.deepEqual(paths(filesOf({}, { addons })), [`orrery:cluster.downstream.addons.${path}`]);
    });
  }

  it("cannot replace the profile of another cluster", () => {
    const clusters = { media: { id: 1, addons: { "eu-cilium": velero } }, "media-eu": { id: 2 } };
    assert.throws(() => planned({}, { clusters }), /needs the name media-eu-cilium .* cilium of media-eu/);
  });

  it("cannot refer to a secret key", () => {
    const addons = { velero: { ...velero, values: { key: `\${secret:key}` } } };
    const { problems } = checkValue({ id: 101, release: "stable", downstream: { addons } }, "Pulumi.sol.yaml", "sol");
    assert.match(problems.map(({ hint }) => hint).join("\n"), /^create the Secret with an ExternalSecret.*$/);
  });
});
