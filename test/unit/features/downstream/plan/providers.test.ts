import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import { providerVersions } from "../../../../../src/addons/versions/providers.ts";
import { partsOf } from "../../../../../src/cli/outdated/versioned-parts.ts";
import { readStackFiles } from "../../../../../src/config/load.ts";
import { repositoryObjects } from "../../../../../src/features/downstream/resources/cluster-plan.ts";
import { deployedDownstream } from "../../../../../src/features/downstream/resources/deployed.ts";
import { renderStack } from "../../../../../src/features/gitops/cli/render/render-stack.ts";
import { types } from "../../../../../src/model/resource-types.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { holdCharts, stagedChanges } from "../../../../../src/program/charts/staged-charts.ts";
import { chartStepProblems } from "../../../../../src/program/guards/charts/chart-steps.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";
import { deployedIn } from "../../../../../src/program/read/deployed.ts";
import { homeCluster, homeShared } from "../../../../support/home-site.ts";

describe("the providers of Cluster API", () => {
  const folder = mkdtempSync(join(tmpdir(), "orrery-providers-"));
  after(() => rmSync(folder, { recursive: true }));

  function plan(release = {}, downstream = {}, existing = {}) {
    const [shared, cluster] = [homeShared(), homeCluster({}, downstream)];
    Object.assign(shared.releases.stable, release);
    if ("delivery" in downstream)
      Object.assign(cluster.addons, {
        argocd: { settings: { repository: { url: "https://git.example.net/site.git" } } },
      });
    writeFileSync(join(folder, "Pulumi.shared.yaml"), stringify({ config: { "orrery:shared": shared } }));
    writeFileSync(join(folder, "Pulumi.x.yaml"), stringify({ config: { "orrery:cluster": cluster } }));
    return planCluster("x", readStackFiles(folder), existing);
  }
  const objectsOf = ({ downstream }) => repositoryObjects(downstream);
  const formsOf = (planned) => [
    ...new Set(JSON.stringify(objectsOf(planned)).match(/(?<="talos(Version)?[\\":]+)v[\d.]+/g)),
  ];
  function stateWith(objects: object[], outputs = {}) {
    const type = "kubernetes:core/v1:Object";
    const urn = `urn:pulumi:x::orrery::${types.downstreamClusters}$${type}::any`;
    const resources = StoredResources.of(objects.map((each) => ({ urn, type, inputs: each, outputs: each })));
    return { deployed: { ...deployedIn(StoredResources.none), resources, outputs: () => outputs } };
  }
  const newer = { charts: { "cluster-api-bootstrap-talos": "0.6.13" } };

  for (const writeAs of ["cluster-api", "tenant-cluster"]) {
    it(`get a request for the form of the patches in a new site (${writeAs})`, () => {
      const planned = plan(newer, { writeAs });
      assert.deepEqual(formsOf(planned), ["v1.13"]);
      assert.equal(deployedDownstream(objectsOf(planned)).get("media")?.talos, "v1.14");
    });

    it(`keep the form and their version in an older site, until Talos changes (${writeAs})`, () => {
      const before = objectsOf(plan({}, { writeAs, talosForm: "release" }));
      const kept = plan({}, { writeAs }, stateWith(before));
      assert.deepEqual([formsOf(kept), objectsOf(kept)], [["v1.14"], before]);
      assert.match(String(kept.downstream?.warnings), /only start with .* up to 0.6.12/);
      assert.throws(() => plan(newer, { writeAs }, stateWith(before)), /would not start/);
      assert.deepEqual(formsOf(plan({ ...newer, talos: "v1.14.2" }, { writeAs }, stateWith(before))), ["v1.13"]);
      assert.deepEqual(formsOf(plan(newer, { writeAs, talosForm: "v1.13" }, stateWith(before))), ["v1.13"]);
    });
  }

  for (const writeAs of ["cluster-api", "tenant-cluster"]) {
    it(`get quoted dates, but deployed machines are only replaced for that on request (${writeAs})`, () => {
      const withMedia = (more: object, existing = {}) => {
        const { media } = homeCluster({}, {}).downstream.clusters;
        const patches = [{ machine: { env: { SINCE: "2026-03-14" } } }];
        return plan({}, { writeAs, clusters: { media: { ...media, patches, ...more } } }, existing);
      };
      const textOf = (planned) => JSON.stringify(objectsOf(planned));
      const quoted = 'SINCE: \\"2026-03-14\\"';
      assert.ok(textOf(withMedia({})).includes(quoted));
      const before = stateWith(JSON.parse(textOf(withMedia({})).replaceAll(quoted, "SINCE: 2026-03-14")));

      const kept = withMedia({}, before);
      assert.ok(textOf(kept).includes("SINCE: 2026-03-14") && !textOf(kept).includes(quoted));
      assert.match(
        String(kept.downstream?.warnings),
        /set downstream.clusters.media.renewal to 1, which replaces them/,
      );
      const renewed = withMedia({ renewal: 1 }, before);
      assert.ok(!textOf(renewed).includes("SINCE: 2026-03-14"));
      assert.doesNotMatch(String(renewed.downstream?.warnings), /renewal/);
    });
  }

  it("keep the form of rendered files, and of a state without the objects", () => {
    const render = (release: object, talosForm?: string) => {
      plan(release, { delivery: "git", talosForm });
      return renderStack({ stack: "x", to: join(folder, "git") }, folder);
    };
    render({}, "release");
    assert.deepEqual(render({}).changed, []);
    assert.throws(() => render(newer), /would not start/);
    const formsWith = (downstream: object) =>
      formsOf(plan({}, {}, stateWith([{ tags: ["v1.14.1-abc"] }], { downstream })));
    assert.deepEqual([{}, { keptForms: ["v1.14.1"] }, { keptForms: [] }].flatMap(formsWith), [
      "v1.14",
      "v1.14",
      "v1.13",
    ]);
  });

  it("do not take a site that first gets Talos 1.14 for an older one", () => {
    const state = stateWith([{ tags: ["v1.14.1-abc"] }], { downstream: {}, clusterApiProviders: {} });
    assert.deepEqual(formsOf(plan(newer, { delivery: "git" }, state)), ["v1.13"]);
  });

  it("keep the older core for a deployed downstream cluster that needs it", () => {
    plan();
    const site = structuredClone(readStackFiles(folder));
    const { releases } = site.shared;
    const versions = { talos: "v1.12.12", kubernetes: "1.30.14", cilium: "1.18.4", gatewayApi: undefined };
    releases.old = { ...releases.stable, ...versions };
    site.clusters.x.downstream.clusters.media.release = "old";
    const { addons } = planCluster("x", site, stateWith([], { addons: [{ name: "cluster-api-operator" }] }));
    assert.equal(providerVersions(addons)["cluster-api"], "v1.12.10");
  });

  it("get their versions from the release, with its range of Kubernetes", () => {
    const withCore = (version: string) =>
      plan({ kubernetes: "1.37.4", charts: { "cluster-api": version } }, {}, stateWith([]));
    const planned = withCore("1.14.9");
    assert.match(JSON.stringify(planned.addons), /cluster-api\/releases\/v1.14.9\/core-components.yaml/);
    const part = partsOf("x", planned).find(({ name }) => name === "cluster-api");
    assert.deepEqual(part?.place.paths, [["releases", "stable", "charts", "cluster-api"]]);
    assert.throws(() => withCore("v1.12.10"), /has Kubernetes 1.37/);
    assert.throws(() => withCore("v1.16.0"), /no longer supports/);
  });

  it("wait for the cluster in `after`, and follow the rules of the operator", async () => {
    const release = { charts: { "cluster-api": "v1.14.9" } };
    const planned = plan(release);
    const { deployed } = stateWith([], { addons: [{ name: "cluster-api-operator" }] });
    const held = await holdCharts(
      { ...planned.config, after: "y" },
      stagedChanges(planned, deployed),
      async () => deployed,
    );
    assert.equal(providerVersions(plan(release, {}, held).addons)["cluster-api"], "v1.12.10");
    const from = (version: string) =>
      JSON.stringify(
        chartStepProblems(
          "x",
          planned,
          ({ addon }) => (addon === "cluster-api" ? [version] : []),
          () => [],
        ),
      );
    assert.deepEqual(["v1.11.0", "v1.14.10"].map(from), ["[]", "[]"]);
    assert.match(from("v1.10.0"), /at most three.*releases.stable.charts.cluster-api/);
    assert.match(from("v1.15.0"), /cannot be downgraded.*addons.cluster-api-operator.chart.allowFrom/);
  });

  it("keep the older core for a Kubernetes that the current one does not support", () => {
    const old = { talos: "v1.13.9", kubernetes: "1.32.10", cilium: "1.18.4", gatewayApi: undefined };
    assert.deepEqual(
      [old, {}].map((each) => providerVersions(plan(each).addons)["cluster-api"]),
      ["v1.12.10", "v1.14.2"],
    );
    const { deployed } = stateWith([], { addons: [{ name: "cluster-api-operator" }] });
    const existing = { deployed: { ...deployed, hasSecrets: true } };
    assert.throws(() => plan({ ...old, charts: { "cluster-api": "v1.14.2" } }, {}, existing), /has Kubernetes 1.32/);
  });

  it("can shrink a cluster with Longhorn", () => {
    const extensions = ["qemu-guest-agent", "iscsi-tools", "util-linux-tools"].map((name) => `siderolabs/${name}`);
    for (const workers of [2, { min: 2, max: 4 }]) {
      const text = JSON.stringify(
        objectsOf(plan({ extensions }, { clusters: { media: { id: 1, workers, addons: { longhorn: true } } } })),
      );
      for (const mark of [/kubernetesClusterAutoscalerEnabled\W+true/, /"protect"/])
        assert.equal(mark.test(text), workers !== 2);
    }
  });
});
