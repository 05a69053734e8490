import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import { archivePath, packChart } from "../../../../src/addons/charts/archive.ts";
import { useAddonsOf } from "../../../../src/addons/plan/addon-folder.ts";
import { defaultVersion } from "../../../../src/addons/versions/chart-version.ts";
import { kubernetesOf, limitsProblem, minorsOutside } from "../../../../src/addons/versions/limits.ts";
import { refusedStep } from "../../../../src/addons/versions/upgrade-rules.ts";
import { catalogue } from "../../../../src/catalogue/index.ts";
import { firstRelease } from "../../../../src/cli/init/templates.ts";
import { chartsOfStep } from "../../../../src/cli/run/upgrade/upgrade-charts.ts";
import { clusterSchema, type StackFiles } from "../../../../src/config/index.ts";
import { describe as describeProblem } from "../../../../src/config/problems.ts";
import { validPart } from "../../../../src/config/valid-part.ts";
import { requireHarmless } from "../../../../src/features/gitops/cli/render/guards.ts";
import { renderedCharts } from "../../../../src/features/gitops/cli/render/harmful-commits.ts";
import { keptWarningsOf } from "../../../../src/features/gitops/cli/render/kept-warnings.ts";
import { objectsIn } from "../../../../src/features/gitops/delivery/rendered-objects.ts";
import { repositoryPart } from "../../../../src/features/gitops/plan/git-repository.ts";
import type { Deployed, KubernetesObject } from "../../../../src/model/facts.ts";
import { types } from "../../../../src/model/resource-types.ts";
import { StoredResources } from "../../../../src/model/stored-resources.ts";
import type { Inventory } from "../../../../src/operations/observed/owner-inventory.ts";
import {
  limitWarnings,
  lostValueWarnings,
  stepWarnings,
  untestedWarnings,
} from "../../../../src/program/charts/chart-warnings.ts";
import { chartKey, plannedCharts } from "../../../../src/program/charts/planned-charts.ts";
import { runningCharts } from "../../../../src/program/charts/running-charts.ts";
import { holdCharts, stagedChanges, waitingCharts } from "../../../../src/program/charts/staged-charts.ts";
import { chartChanges, versionsIn } from "../../../../src/program/charts/stored-charts.ts";
import { chartStepProblems, checkChartSteps } from "../../../../src/program/guards/charts/chart-steps.ts";
import { versionProblems } from "../../../../src/program/plan/guards/upgrades/version-changes.ts";
import { type ClusterPlan, planCluster } from "../../../../src/program/plan/plan.ts";
import { namedChartProblems } from "../../../../src/program/plan/release-charts.ts";
import { deployedIn } from "../../../../src/program/read/deployed.ts";
import { isSameRelease } from "../../../../src/program/staging/release-record.ts";
import { writeAtomically } from "../../../../src/util/write-atomically.ts";
import { problemIn } from "../../../support/findings.ts";
import { platformAddons, platformConfig } from "../../../support/platform.ts";
import { problemLines } from "../../../support/problem-lines.ts";
import { testCluster, testShared } from "../../../support/site.ts";

const stable = {
  talos: "v1.14.1",
  kubernetes: "1.35.12",
  cilium: "1.20.5",
  gatewayApi: "1.6.1",
  image: { source: "factory" },
};
const at = (version: unknown, more = {}): object => ({ chart: { version, ...more } });

function siteOf(cluster: object, release = {}): StackFiles {
  return {
    shared: testShared({ releases: { stable: { ...stable, ...release } } }),
    clusters: { sol: testCluster({ ...cluster }) },
  };
}

function planOf(cluster: object, release = {}, heldCharts?: Record<string, string>): ClusterPlan {
  return planCluster("sol", siteOf(cluster, release), { heldCharts, target: "repository" });
}

function versionsOf(plan: ClusterPlan, ...keys: string[]): unknown[] {
  return keys.map((key) => plannedCharts(plan).find((each) => chartKey(each) === key)?.chart.version);
}

function filesOf({ facts, addons, downstream }: ClusterPlan): Record<string, string> {
  const { files } = repositoryPart(facts, addons, { downstream }, []);
  return Object.fromEntries(Object.entries(files).filter(([path]) => !path.includes("/templates/")));
}

/** Returns a state without `chartChanges`, as Orrery 1.1 has stored it. */
function stateOf({ facts, addons }: ClusterPlan): Deployed {
  return {
    ...deployedIn(StoredResources.none),
    release: { ...facts.release, name: "stable", since: "2026-01-01T00:00:00Z" },
    outputs: () => ({ addons }),
  };
}

function rejectHarmfulCommit(stack, plan, earlier, next): void {
  requireHarmless({ stack, plan, earlier, next, folder: "", leaving: {}, again: {} });
}

describe("named versions of charts", () => {
  it("change nothing but the version of cert-manager, with one warning", () => {
    const [usual, named] = [true, at("v1.21.92")].map((entry) =>
      planOf({ addons: { "cert-manager": entry, "trust-manager": true } }),
    );
    const [tested] = versionsOf(usual, "cert-manager");
    assert.equal(JSON.stringify(named.addons), JSON.stringify(usual.addons).replaceAll(`"${tested}"`, '"v1.21.92"'));
    assert.deepEqual(untestedWarnings(plannedCharts(usual)), []);
    assert.deepEqual(
      untestedWarnings(plannedCharts(named), () => "1.21.92"),
      [],
    );
    assert.deepEqual(
      untestedWarnings(plannedCharts(named), () => tested),
      [`add-on cert-manager: Orrery has not tested version v1.21.92, only ${tested}; read its release notes`],
    );
  });

  it("prefer the cluster to the release, and are spelled as the project does", () => {
    const shop = { chart: { repository: "https://charts.example.net" } };
    const charts = { "cert-manager": "1.30.0", reloader: "3.0.0", shop: "v4.0.0" };
    const cluster = { addons: { "cert-manager": true, reloader: at("v3.1.0"), "gateway-api": at("v1.8.0"), shop } };
    assert.deepEqual(
      versionsOf(planOf(cluster, { charts, gatewayApi: "1.7.0" }), ...Object.keys(charts), "gateway-api"),
      ["v1.30.0", "3.1.0", "v4.0.0", "1.8.0"],
    );
    assert.deepEqual(namedChartProblems(siteOf(cluster, { charts })), []);
  });

  it("apply to all charts of Istio, with one warning that shows the way to the newer default", () => {
    const plan = planOf({ labels: { istio: "ambient" } }, { charts: { istiod: "1.28.0" } });
    assert.deepEqual(versionsOf(plan, "istio-base", "istio-cni", "istio-ztunnel"), Array(3).fill("1.28.0"));
    assert.match(
      untestedWarnings(plannedCharts(plan)).join("\n"),
      /^add-ons istio-base, .* remove releases.stable.charts.istiod from Pulumi.shared.yaml$/,
    );
  });

  it("give one cluster another Cilium, which is guarded and keeps it in its release", () => {
    const plan = planOf({ addons: { cilium: at("v1.18.4") } });
    assert.deepEqual(versionsOf(plan, "cilium", "gateway-api"), ["1.18.4", "1.3.0"]);
    assert.ok(isSameRelease(stateOf(plan).release, plan.shared.releases.stable));
    assert.deepEqual(
      versionProblems(stateOf(planOf({})), plan.config, "sol", plan.shared).map(({ path }) => path),
      ["addons.cilium.chart.version"],
    );
    assert.match(stepWarnings(plannedCharts(plan), () => "1.6.1").join(), /policy of 1.6.1 can reject 1.3.0/);
  });

  for (const delivery of ["argocd", "flux", "sveltos"]) {
    it(`are rendered for ${delivery}, unless they skip a minor version`, () => {
      const withRook = (version: string): ClusterPlan =>
        planOf({
          delivery,
          addons: { "rook-ceph": at(version), spegel: at("v0.9.0") },
          acceptRisks: { "spegel-shares-images": true },
        });
      const files = filesOf(withRook("1.17.0"));
      assert.equal(renderedCharts(files)({ addon: "spegel" }), "0.9.0");
      assert.throws(
        () => rejectHarmfulCommit("sol", withRook("1.19.0"), files, {}),
        /has rook-ceph v1.17.0, which is upgraded one/,
      );
      rejectHarmfulCommit("sol", withRook("1.18.0"), files, {});
    });
  }

  for (const platform of ["sveltos", "argocd"]) {
    it(`reach downstream clusters through ${platform}, and can be held there`, () => {
      const clusters = {
        one: { id: 1, workers: { min: 1, max: 2 } },
        two: { id: 2, addons: { reloader: at("3.2.0") } },
      };
      const config = platformConfig(
        { platform, delivery: "git", clusters, addons: { reloader: true } },
        { reloader: at("3.1.0") },
      );
      const plan = planOf(config, { charts: { reloader: "3.0.0", "cluster-autoscaler": "10.0.0" } });
      const keys = ["reloader", "one/reloader", "two/reloader", "one/cluster-autoscaler"];
      assert.deepEqual(versionsOf(plan, ...keys), ["3.1.0", "3.0.0", "3.2.0", "10.0.0"]);
      // Pulumi installs the autoscaler.
      const [rendered, installed] = [
        renderedCharts(filesOf(plan)),
        versionsIn([{ name: "one-autoscaler", version: "10.0.0" }]),
      ];
      const changes = stagedChanges(
        planOf(config),
        deployedIn(StoredResources.none),
        (chart) => rendered(chart) ?? installed(chart),
      );
      const held = Object.fromEntries(changes.map((each) => [chartKey(each), each.from]));
      assert.deepEqual(held, { "one/reloader": "3.0.0", "one/cluster-autoscaler": "10.0.0" });
      const waiting = planOf(config, {}, held);
      assert.deepEqual([filesOf(waiting), versionsOf(waiting, ...keys)], [filesOf(plan), versionsOf(plan, ...keys)]);
    });
  }

  const mistakes: [addons: object, release: object, RegExp][] = [
    [{}, { charts: { certmanager: "1.0.0" } }, /charts.certmanager: no such add-on.*cert-manager/],
    [{}, { charts: { "argo-cd": "1.0.0" } }, /use the name of the add-on, argocd/],
    [{}, { charts: { "gateway-api": "v1.7.0" } }, /set gatewayApi: 1.7.0 in the release/],
    [{}, { charts: { seaweedfs: "1.0.0" } }, /has no chart/],
    [{}, { charts: { "rook-ceph": "1.19.1", "rook-ceph-cluster": "1.19.2" } }, /must be the version of rook-ceph/],
    [{}, { charts: { longhorn: 1.2 } }, /charts.longhorn: .*1\.2\.3/],
    [{}, { gatewayApi: 1.7 }, /gatewayApi: .*1\.6\.1/],
    [{ reloader: at("latest") }, {}, /chart.version: .*an exact version/],
    [{ certmanager: at("1.21.2") }, {}, /addons.certmanager.*cert-manager/],
    [{ reloader: at("1.0.0", { allowFrom: "2.0.0" }) }, {}, /allowFrom: has no effect/],
    [{ cilium: { chart: { omitValues: ["ipam"] } } }, {}, /would stop the network/],
    [{ cilium: at("1.20.0-rc.1") }, {}, /addons.cilium.chart.version: is not supported/],
  ];
  for (const [addons, release, expected] of mistakes) {
    it(`get one error for ${JSON.stringify({ ...addons, ...release })}`, () => {
      const lines = problemLines(() => planOf({ addons }, release));
      if (lines.length === 0) lines.push(...namedChartProblems(siteOf({ addons }, release)).map(describeProblem));
      assert.equal(lines.length, 1, lines.join("\n"));
      assert.match(lines[0], expected);
    });
  }

  it("keep their add-on for further checks if they are numbers", () => {
    const part = validPart(clusterSchema, {
      id: 1,
      release: "stable",
      addons: { "cert-manager": at(1.2), own: at(1.2, { repository: "https://example.net" }) },
    });
    assert.deepEqual(part?.addons, { "cert-manager": { chart: {} } });
  });

  it("get one warning for the values that their chart lacks, until those are omitted", async () => {
    const project = mkdtempSync(join(tmpdir(), "orrery-charts-"));
    const chartsWith = (values: object, omitValues: string[] = []) =>
      plannedCharts(planOf({ addons: { "rook-ceph": { ...at("1.30.0", { omitValues }), values } } }));
    const { chart, values } = chartsWith({}).find(({ isUntested }) => isUntested) ?? assert.fail();
    const defaults = stringify({ ...values, csi: { replicas: 1 }, added: { known: 1 } });
    try {
      writeAtomically(
        join(project, archivePath(chart)),
        packChart(chart.name, chart.version, { "values.yaml": defaults }),
      );
      const warnings = await lostValueWarnings(chartsWith({ added: { known: 2, unknown: 2 } }), project);
      assert.match(
        warnings.join("\n"),
        /^add-on rook-ceph: .* these values: csi.provisionerReplicas, added.unknown; .*$/,
      );
      assert.deepEqual(await lostValueWarnings(chartsWith({}, ["csi.provisionerReplicas"]), project), []);
    } finally {
      rmSync(project, { recursive: true });
    }
  });
});

describe("limits of charts", () => {
  const warningsOf = (cluster: object, release = {}): string[] =>
    limitWarnings(plannedCharts(planOf(cluster, release)));

  it("warn once about a Kubernetes that a version does not support", () => {
    const cluster = { labels: { istio: "ambient" }, addons: { "rook-ceph": true } };
    assert.deepEqual(warningsOf(cluster), []);
    assert.deepEqual(warningsOf(cluster, { kubernetes: "1.36.8", cilium: "1.19.11" }).sort(), [
      "add-on cilium: version 1.19.11 supports Kubernetes 1.32 to 1.35, not 1.36.8; for that, use version 1.20",
      "add-on istio-base: version 1.29.10 supports Kubernetes 1.31 to 1.35, not 1.36.8; for that, use version 1.30 or 1.31 or 1.32",
      "add-on rook-ceph: version v1.19.10 supports Kubernetes 1.30 to 1.35, not 1.36.8; for that, use version 1.20",
    ]);
    assert.deepEqual(warningsOf({}, { kubernetes: "1.37.4", cilium: "1.99.0" }), []);
  });

  it("apply to downstream clusters, with the Kubernetes of their own release", async () => {
    const media = {
      id: 1,
      release: "next",
      addons: { "cert-manager": true, capsule: at("0.13.1"), "rook-ceph": at("1.20.6") },
    };
    const releases = { stable, next: { ...stable, kubernetes: "1.36.8" } };
    const site = { ...siteOf(platformConfig({ clusters: { media } })), shared: testShared({ releases }) };
    const plan = planCluster("sol", site, { target: "repository" });
    assert.deepEqual(
      limitWarnings(plannedCharts(plan)).filter((text) => text.includes("supports")),
      [
        "add-on media/capsule: version 0.13.1 supports Kubernetes 1.31 to 1.35, not 1.36.8; for that, use version 0.14 - 0.15 or 0.16",
      ],
    );
    assert.match(
      (await checkChartSteps("sol", plan, deployedIn(StoredResources.none)).then(problemIn)) ?? "",
      /downstream.clusters.media.addons.rook-ceph.chart.version: does not work in cluster media/,
    );
    rejectHarmfulCommit("sol", plan, {}, {});

    const inGit = planOf(platformConfig({ delivery: "git", clusters: { media: { ...media, release: "stable" } } }));
    assert.equal(await checkChartSteps("sol", inGit, deployedIn(StoredResources.none)).then(problemIn), undefined);
    assert.throws(() => rejectHarmfulCommit("sol", inGit, {}, {}), /does not work in cluster media/);
    rejectHarmfulCommit("sol", inGit, filesOf(inGit), {});
  });

  it("warn about the upgrade of Envoy Gateway that interrupts TLS", () => {
    const plan = planOf({ addons: { "envoy-gateway": at("v1.9.1") } });
    const comingFrom = (from: string) =>
      stepWarnings(plannedCharts(plan), ({ addon }) => (addon === "envoy-gateway" ? from : undefined));
    assert.match(
      comingFrom("v1.9.0").join(),
      /^add-on envoy-gateway: after the upgrade from v1.9.0, running proxies fail/,
    );
    assert.deepEqual(comingFrom("v1.8.3"), []);
  });

  it("warn about Helm 4 when Kubernetes 1.36 selects Argo CD 3.5, unless the release postpones it", () => {
    const argocd = { settings: { repository: { url: "https://git.example.net/clusters.git" } } };
    const comingFrom = (from: string, release: object): string[] =>
      stepWarnings(plannedCharts(planOf({ addons: { argocd } }, release)), ({ addon }) =>
        addon === "argocd" ? from : undefined,
      );
    assert.match(comingFrom("10.1.1", { kubernetes: "1.36.8" }).join(), /Helm 4.* set charts.argocd to 10.1.1 in/);
    assert.deepEqual(comingFrom("10.1.1", { kubernetes: "1.36.8", charts: { argocd: "10.1.1" } }), []);
    assert.deepEqual(comingFrom("10.3.3", { kubernetes: "1.36.8" }), []);
    assert.deepEqual(comingFrom("9.3.7", {}), []);
  });

  it("exclude the Kubernetes of a new site only for the add-ons that docs/reference/general.md names", () => {
    const { facts } = planOf({}, firstRelease);
    const behind = catalogue().filter(
      (addon) => minorsOutside(firstRelease.kubernetes, kubernetesOf(addon, defaultVersion(addon, facts))) > 0,
    );
    assert.deepEqual(behind.map(({ name }) => name).sort(), ["ingress-nginx"]);
  });

  it("include the default version of each add-on, with the release of the examples", () => {
    const { facts } = planOf({});
    for (const addon of catalogue().filter(({ kubernetes }) => kubernetes)) {
      const range = kubernetesOf(addon, defaultVersion(addon, facts));
      assert.ok(range && minorsOutside(stable.kubernetes, range) === 0, addon.name);
    }
    assert.deepEqual(
      catalogue().flatMap((addon) => limitsProblem(addon) ?? []),
      [],
    );
  });

  it("refuse a Rook without CSI drivers, unless the cluster has it or follows a hint", async () => {
    const broken = { addons: { "rook-ceph": at("1.20.6") } };
    const refusalOf = (cluster: object, deployed = deployedIn(StoredResources.none)) =>
      checkChartSteps("sol", planOf(cluster), deployed).then(problemIn);
    const refusal = /addons.rook-ceph.chart.version: does not work in cluster sol: pods cannot mount volumes/;
    assert.match((await refusalOf(broken)) ?? "", refusal);
    assert.match((await refusalOf(broken, stateOf(planOf({ addons: { "rook-ceph": true } })))) ?? "", refusal);
    assert.throws(() => rejectHarmfulCommit("sol", planOf({ ...broken, delivery: "flux" }), {}, {}), refusal);

    assert.equal(await refusalOf(broken, stateOf(planOf(broken))), undefined);
    const byFlux = planOf({ ...broken, delivery: "flux" });
    rejectHarmfulCommit("sol", byFlux, filesOf(byFlux), {});
    rejectHarmfulCommit("sol", planOf(broken), {}, {});
    assert.match(warningsOf(broken).join(), /^add-on rook-ceph: with version v1.20.6, pods cannot mount volumes/);
    const drivers = at("1.0.0", { repository: "https://charts.example.net", name: "ceph-csi-drivers" });
    for (const addons of [{ ...broken.addons, drivers }, { "rook-ceph": at("1.20.6", { allowBreaking: true }) }]) {
      assert.deepEqual([await refusalOf({ addons }), warningsOf({ addons })], [undefined, []]);
    }
  });

  describe("in the files of a site", () => {
    const project = (files: Record<string, string>): void => {
      const folder = mkdtempSync(join(tmpdir(), "orrery-limits-"));
      folders.push(folder);
      for (const [name, fields] of Object.entries(files)) {
        const chart = `{ repository: "https://charts.example.net", name: "${name}", version: "1.2.0" }`;
        const text = `import { defineAddon, noSettings } from "${new URL("../../../../src/addons/addon.ts", import.meta.url)}";
          export default defineAddon({ description: "x", sources: [], chart: ${chart}, namespace: { name: "x" }, settings: noSettings, ${fields} });`;
        writeAtomically(join(folder, "addons", `${name}.mjs`), text);
      }
      useAddonsOf(folder);
    };
    const folders: string[] = [];
    afterEach(() => {
      useAddonsOf(join(tmpdir(), "orrery-no-site"));
      for (const folder of folders.splice(0)) rmSync(folder, { recursive: true });
    });

    it("apply to its add-ons, and stay if a file replaces one of the catalogue", () => {
      project({
        shop: `kubernetes: { "1": { from: "1.30", to: "1.34" } }, upgradePath: { up: "minor", down: "none" }`,
        cart: `sameVersionAs: "shop"`,
        longhorn: "",
      });
      const plan = planOf({ addons: { shop: true, cart: at("1.3.0") } });
      assert.deepEqual(versionsOf(plan, "shop"), ["1.3.0"]);
      assert.match(limitWarnings(plannedCharts(plan)).join(), /supports Kubernetes 1.30 to 1.34, not 1.35.12$/);
      for (const addon of ["cart", "longhorn"])
        assert.equal(refusedStep(addon, "1.3.0", "1.2.0")?.reason, "cannot be downgraded");
    });

    for (const [fields, expected] of [
      [`kubernetes: { "1": { from: 1.30 } }`, /shop.mjs: kubernetes.*from: must be a text/],
      [`kubernetes: { newest: { from: "1.30" } }`, /shop.mjs: kubernetes.newest: must be a range/],
      [`upgradePath: { up: "major", down: "none" }`, /shop.mjs: upgradePath.up: /],
    ] as const) {
      it(`get one error for ${fields}`, () => {
        project({ shop: fields });
        assert.throws(catalogue, expected);
      });
    }
  });
});

describe("external-dns", () => {
  const name = "external-dns-pihole";
  const clusterWith = (version: string, settings = {}) => ({
    domain: "example.net",
    addons: { [name]: { ...at(version), settings: { url: "http://192.0.2.53", ...settings } } },
  });
  const addonIn = ({ addons }: ClusterPlan) => addons.find((addon) => addon.name === name) ?? assert.fail();

  it("gets the prefix of Orrery's annotations, and only the flags that its version has", () => {
    const found = ["1.21.1", "1.22.0"].map((version) => addonIn(planOf(clusterWith(version))).values);
    assert.deepEqual(
      found.map(({ annotationPrefix, extraArgs }) => [annotationPrefix, "pihole-api-version" in Object(extraArgs)]),
      [
        ["external-dns.alpha.kubernetes.io/", true],
        ["external-dns.alpha.kubernetes.io/", false],
      ],
    );
  });

  const [usual, newer] = ["external-dns.alpha.kubernetes.io/", "external-dns.kubernetes.io/"];
  const pdns = "external-dns-powerdns";
  const entry = (version: string, more = {}) => ({
    ...at(version),
    settings: { url: "http://192.0.2.53", sources: ["service"], ...more },
    existingSecrets: true,
  });
  const objectsOf = (plan: ClusterPlan) => Object.values(filesOf(plan)).flatMap(objectsIn);
  const planAfter = (cluster: object, objects: readonly KubernetesObject[]): ClusterPlan =>
    planCluster("sol", siteOf(cluster), { target: "repository", delivered: () => objects });
  /** Returns the objects as Orrery 1.2 has written them. */
  const withoutPrefix = (cluster: object): KubernetesObject[] =>
    JSON.parse(JSON.stringify(objectsOf(planOf(cluster))).replaceAll("annotationPrefix", "unknown"));
  const own = (delivery: string) => (chosen: object) => ({
    domain: "example.net",
    addons: { [delivery]: delivery === "argocd" ? platformAddons.argocd : true, [pdns]: { ...chosen, delivery } },
  });
  const below = (platform: string) => (chosen: object) =>
    platformConfig({ delivery: "git", platform, clusters: { media: { id: 1, addons: { [pdns]: chosen } } } });

  for (const [title, clusterOf] of Object.entries({
    "delivery by Argo CD": own("argocd"),
    "delivery by Flux": own("flux"),
    "delivery by Sveltos": own("sveltos"),
    "a downstream cluster of Sveltos": below("sveltos"),
    "a downstream cluster of Argo CD": below("argocd"),
  })) {
    it(`keeps the prefix of a newer chart that runs without one, until the stack file names one: ${title}`, () => {
      const prefixIn = ({ addons, downstream }: ClusterPlan): unknown =>
        (downstream?.addons.media ?? addons).find((addon) => addon.name === pdns)?.values.annotationPrefix;
      const cluster = clusterOf(entry("1.22.0"));
      const kept = planAfter(cluster, withoutPrefix(cluster));
      assert.equal(prefixIn(kept), newer);
      assert.ok(JSON.stringify(filesOf(kept)).includes(newer));
      assert.match(keptWarningsOf(kept.addons, kept.downstream?.addons).join(), /then set \S*addons\.external-dns/);
      const plans = [
        planAfter(cluster, objectsOf(kept)),
        planAfter(cluster, objectsOf(planOf(cluster))),
        planAfter(cluster, withoutPrefix(clusterOf(entry("1.21.1")))),
        planAfter(clusterOf(entry("1.22.0", { annotationPrefix: usual })), objectsOf(kept)),
      ];
      assert.deepEqual(plans.map(prefixIn), [newer, usual, usual, usual]);
    });
  }

  it("keeps that prefix in a Helm release, unless a flag has stopped the newer chart", () => {
    const prefixAfter = (extraArgs: object): unknown => {
      const outputs = {
        name,
        chart: "vendor/charts/external-dns-1.22.0.tgz",
        version: "1.22.0",
        values: { extraArgs },
      };
      const urn = `urn:pulumi:sol::orrery::${types.platformAddons}$${types.helmRelease}::sol-${name}`;
      const deployed = {
        ...deployedIn(StoredResources.none),
        resources: StoredResources.of([{ urn, type: types.helmRelease, outputs }]),
      } as Deployed;
      return addonIn(planCluster("sol", siteOf(clusterWith("1.22.0")), { deployed })).values.annotationPrefix;
    };
    assert.deepEqual([{}, { "pihole-api-version": "6" }].map(prefixAfter), [newer, usual]);
  });

  it("gets no second prefix if the user's values have the flag", () => {
    const values = { extraArgs: { "annotation-prefix": "example.net/" } };
    const { addons } = planOf(own("flux")({ ...entry("1.21.1"), values }));
    assert.equal("annotationPrefix" in (addons.find((addon) => addon.name === pdns) ?? assert.fail()).values, false);
  });
});

describe("running versions of charts", () => {
  it("lose the digest that Flux appends, but not their own suffix", async () => {
    const releases = ["1.2.3+0123456789ab", "1.2.3+up4"].map((version) => ({ name: version, version }));
    const running = await runningCharts(async () => ({ releases, deliverers: [] }) as unknown as Inventory);
    assert.deepEqual(
      releases.map(({ name }) => running(name, undefined)?.version),
      ["1.2.3", "1.2.3+up4"],
    );
  });
});

describe("upgrade paths of charts", () => {
  const paths = [
    ["longhorn", "1.12.1", "1.12.2 v1.13.5 2.0.0", "1.12.0 1.11.9 1.14.0 1.14.0-rc1 2.1.0"],
    ["rook-ceph-cluster", "v1.19.10", "v1.19.9 v1.20.0", "v1.18.9 v1.21.0"],
    ["istiod", "1.29.6", "1.28.0 1.30.9", "1.27.9 1.31.0"],
    ["openbao", "0.29.2", "0.29.0 0.40.0", "0.28.9"],
  ];
  for (const [addon, from, accepted, refused] of paths) {
    it(`${addon} ${from} cannot change to ${refused}`, () => {
      assert.equal(
        `${accepted} ${refused}`
          .split(" ")
          .filter((to) => refusedStep(addon, from, to))
          .join(" "),
        refused,
      );
    });
  }

  it("each way in the hint is accepted", () => {
    const problemsWith = (entry: unknown): string[] =>
      chartStepProblems(
        "sol",
        planOf({ addons: { "rook-ceph": entry } }, { charts: { "rook-ceph": "1.19.0" } }),
        () => ["v1.17.0"],
        () => [],
      ).map(describeProblem);
    assert.match(
      problemsWith(true).join(),
      /^Pulumi.shared.yaml.*releases.stable.charts.rook-ceph: .*newest patch of 1.18, or keep v1.17.0/,
    );
    assert.deepEqual([at("1.18.9"), at("v1.17.0"), { chart: { allowFrom: "1.17.0" } }].flatMap(problemsWith), []);
  });

  it("the state decides if the cluster does not answer", async () => {
    const [before, next] = [at("1.10.0"), true].map((entry) => planOf({ addons: { "rook-ceph": entry } }));
    assert.match(
      (await checkChartSteps("sol", next, stateOf(before)).then(problemIn)) ?? "",
      /has rook-ceph v1.10.0.*\n.*does not answer/,
    );
  });
});

describe("staging of charts", () => {
  const withReloader = (reloader: unknown): ClusterPlan => planOf({ after: "luna", soak: "24h", addons: { reloader } });
  const old = (): Deployed => stateOf(withReloader(at("1.0.0")));
  const hold = (plan: ClusterPlan, luna: () => Deployed) =>
    holdCharts(plan.config, stagedChanges(plan, old()), async () => luna());

  it("adds nothing to an earlier state, whose charts are as old as its release", () => {
    const plan = withReloader(true);
    assert.equal(chartChanges(plannedCharts(plan), stateOf(plan), "now"), undefined);
    const reasonAt = (time: string) => waitingCharts(plan, old(), stateOf(plan), Date.parse(time))[0].reason;
    assert.match(reasonAt("2026-01-01T21:00:00Z") ?? "", /3 hours remaining/);
    assert.equal(reasonAt("2026-01-02T00:00:00Z"), undefined);
  });

  const reasons: [string, () => Deployed, string][] = [
    ["does not run", old, "deployment"],
    ["is not deployed", () => deployedIn(StoredResources.none), "deployment"],
    ["cannot be read", () => assert.fail("wrong passphrase"), "unknown"],
    ["is not available", () => stateOf(withReloader(true)), "health"],
  ];
  for (const [reason, luna, kind] of reasons) {
    it(`holds a chart with the reason "${reason}"`, async () => {
      const { heldCharts, warnings } = await hold(withReloader(true), luna);
      assert.deepEqual(heldCharts, { reloader: "1.0.0" });
      assert.match(warnings[0].text, new RegExp(`cluster luna ${reason}`));
      const { text: _, ...wait } = warnings[0].waitsFor ?? assert.fail();
      assert.deepEqual(wait, { cluster: "luna", change: "chart", addon: "reloader", reason: kind });
    });
  }

  it("holds a version that the release gets during an interrupted upgrade", async () => {
    const plan = planOf({ after: "luna", addons: { reloader: true } }, { charts: { reloader: "3.0.0" } });
    const changes = stagedChanges(plan, { ...old(), upgradingTo: stable });
    assert.deepEqual((await holdCharts(plan.config, changes, async () => old())).heldCharts, { reloader: "1.0.0" });
  });

  it("has versions for the add-ons that only the waiting release names", () => {
    const source = { repository: "https://charts.example.net" };
    const before = planOf({ addons: { shop: at("1.0.0", source) } });
    const addons = { shop: { chart: source }, blog: { chart: source }, "rook-ceph": true };
    const site = siteOf({ addons }, { charts: { shop: "2.0.0", blog: "3.0.0", "rook-ceph": "1.18.0" } });
    const published = { releases: before.shared.releases, images: {} };
    const plan = planCluster("sol", site, { published, isHeld: true, deployed: stateOf(before) });
    assert.deepEqual(versionsOf(plan, ...Object.keys(addons)), ["1.0.0", "3.0.0", "v1.18.0"]);
  });

  it("leaves named versions to the last step of an upgrade", () => {
    const plan = planOf(
      { addons: { "cert-manager": true, reloader: true } },
      { charts: { "cert-manager": "v1.21.92", reloader: "3.0.0" } },
    );
    const stored = versionsIn([
      { name: "cert-manager", version: "v1.18.0" },
      { name: "reloader", version: "1.0.0" },
    ]);
    const [older] = versionsOf(planOf({ addons: { "cert-manager": true } }, { kubernetes: "1.32.13" }), "cert-manager");
    const steps = ["1.32.13", "1.33.13"].map((kubernetes) => ({ ...plan.facts.release, kubernetes }));
    assert.deepEqual(chartsOfStep(plan, stored, steps), { "cert-manager": older, reloader: "1.0.0" });
  });

  it("does not give a cluster the older chart of its downstream cluster during an upgrade", () => {
    const config = platformConfig({ clusters: { one: { id: 1 } }, addons: { reloader: true } }, { reloader: true });
    const charts = chartsOfStep(
      planOf({ ...config, after: "luna" }),
      ({ addon, cluster }) => (addon === "reloader" ? (cluster ? "1.0.0" : "1.1.0") : undefined),
      [],
    );
    assert.deepEqual(charts, { reloader: "1.1.0" });
  });

  it("only warns about a chart that the other cluster lacks, with a hint that holds it", async () => {
    const { heldCharts, warnings } = await hold(withReloader(true), () => stateOf(withReloader(false)));
    assert.equal(heldCharts, undefined);
    assert.match(warnings[0].text, /luna does not have the add-on; .* set addons.reloader.chart.version to 1.0.0$/);
    assert.deepEqual(await hold(withReloader(at("1.0.0")), assert.fail), { warnings: [] });
  });
});
