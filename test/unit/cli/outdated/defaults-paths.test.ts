import assert from "node:assert/strict";
import { advisories } from "../../../../src/addons/versions/advisories.ts";
import { refusedStep, versionGroup } from "../../../../src/addons/versions/upgrade-rules.ts";
import { catalogue } from "../../../../src/catalogue/index.ts";
import { compare, type UpdateKind } from "../../../../src/cli/outdated/outdated.ts";
import { compareVersions, minorNumber } from "../../../../src/config/compatibility.ts";
import { defaultsVersions, newestDefaults } from "../../../../src/config/defaults.ts";
import { readStackFiles } from "../../../../src/config/load.ts";
import { releasedVersions } from "../../../../src/model/defaults/defaults.ts";
import { versionsInRule } from "../../../../src/model/defaults/version-rule.ts";
import { knownLeaks } from "../../../../src/program/charts/advisory-warnings.ts";
import { plannedCharts } from "../../../../src/program/charts/planned-charts.ts";
import { defaultsSite } from "../../../support/defaults-site.ts";

/** Returns the versions of all defaults, their fixes, and the first patch of each minor version between them. */
function publishedOf(chart: string): string[] {
  const names = catalogue().flatMap((addon) => (addon.chart?.name === chart ? versionGroup(addon.name) : []));
  const known = [
    ...Object.values(releasedVersions).flatMap(({ charts }) => names.flatMap((name) => charts[name] ?? [])),
    ...advisories.flatMap((each) => ("chart" in each && !each.inImage && names.includes(each.chart) ? each.fix : [])),
  ].flatMap(versionsInRule);
  const [oldest = "0.0.0"] = known.sort(compareVersions);
  const count = minorNumber(known.at(-1) ?? oldest) - minorNumber(oldest);
  const firsts = Array.from(
    { length: count },
    (_, index) => `${oldest.split(".")[0]}.${minorNumber(oldest) + index + 1}.0`,
  );
  return [...new Set([...known, ...firsts])];
}

describe("the way to the newest defaults", () => {
  const site = defaultsSite();
  const down = () => Promise.reject(new Error("no Internet"));
  const versions = () => new Map(plannedCharts(site.plan("a")).map(({ addon, chart }) => [addon, chart.version]));
  const leaks = () => knownLeaks(site.plan("a")).map(({ risk }) => risk);

  function run(update: UpdateKind, published: (chart: string) => string[]) {
    const files = readStackFiles(site.folder);
    const chart = async ({ name }: { name: string }) => published(name);
    const sources = { talos: down, kubernetes: down, chart, kubeVersion: async () => undefined };
    const survey = { project: site.folder, files, stacks: ["a"], deployed: site.deployed, programs: [], sources };
    return compare({ ...survey, unreadable: new Map() }, { shared: site.text("shared"), a: site.text("a") }, update);
  }

  /** The add-ons that have an upgrade path, a breaking version or a known leak, with those that they need. */
  const addons = {
    capsule: true,
    "cert-manager": true,
    "cloudnative-pg": true,
    crossplane: true,
    "istio-base": true,
    "kube-prometheus-stack": true,
    longhorn: true,
    openbao: { settings: { replicas: 1 } },
    "rook-ceph": true,
    seaweedfs: true,
    sveltos: true,
  };
  const extensions = ["siderolabs/iscsi-tools", "siderolabs/util-linux-tools"];
  const releases = [
    { talos: "v1.13.12", kubernetes: "1.31.14", cilium: "1.18.17", gatewayApi: "1.3.0" },
    { kubernetes: "1.33.13" },
    { kubernetes: "1.36.8" },
  ];

  for (const defaults of defaultsVersions) {
    for (const release of releases) {
      it(`has no version that up refuses, from ${defaults} with Kubernetes ${release.kubernetes}`, async () => {
        site.release({ ...release, extensions, defaults });
        site.cluster("a", { addons, workers: { wk: { count: 3 } } });
        for (let isDone = false; !isDone;) {
          site.up("a");
          const [before, present] = [versions(), leaks()];
          const { changes = [], skipped } = await run("defaults", publishedOf);
          assert.doesNotMatch(String(skipped), /do not fit/);
          assert.deepEqual(
            leaks().filter((risk) => !present.includes(risk)),
            [],
          );
          for (const { addon, chart, breaks } of plannedCharts(site.plan("a")))
            assert.deepEqual(
              [refusedStep(addon, before.get(addon) ?? "", chart.version), breaks],
              [undefined, []],
              addon,
            );
          isDone = changes.length === 0;
        }
        assert.equal(readStackFiles(site.folder).shared.releases.stable?.defaults, newestDefaults);
        assert.deepEqual(leaks(), []);
      });
    }
  }

  describe("if a repository only has a patch with a leak", () => {
    const published = () => ["1.29.10", "1.30.0", "1.30.7"];
    const deploy = (cluster: object = {}) => {
      site.cluster("a", { addons: { "istio-base": true }, ...cluster });
      site.up("a");
    };

    for (const update of ["defaults", "newest"] as const) {
      it(`keeps the running version with --update ${update}`, async () => {
        deploy();
        assert.match(JSON.stringify(await run(update, published)), /version 1.30.0 can accept plain text/);
        assert.equal(site.version("a", "istio-base"), "1.29.10");
      });
    }

    it("takes that patch if the cluster accepts the risk", async () => {
      deploy({ acceptRisks: { "ISTIO-SECURITY-2026-011": true } });
      await run("defaults", published);
      assert.equal(site.version("a", "istio-base"), "1.30.7");
    });
  });
});
