import assert from "node:assert/strict";
import type { AddonPlan } from "../../../src/addons/addon.ts";
import { inRange } from "../../../src/addons/charts/version-range.ts";
import { planAddons } from "../../../src/addons/plan/addon-plan.ts";
import { catalogue } from "../../../src/catalogue/index.ts";
import { firstRelease } from "../../../src/cli/init/templates.ts";
import { advisoryWarnings } from "../../../src/program/charts/advisory-warnings.ts";
import { limitWarnings, stepWarnings, untestedWarnings } from "../../../src/program/charts/chart-warnings.ts";
import { type ChartsPlan, plannedCharts } from "../../../src/program/charts/planned-charts.ts";
import { configOf, factsOf } from "../addons/facts.ts";
import { at } from "./planned.ts";

/** Plans add-ons with the release of `init`. Their needs for other add-ons do not matter here. */
function planOf(addons: Record<string, unknown>, release: object = {}): ChartsPlan {
  const sol = factsOf("sol");
  const facts = { ...sol, release: { ...sol.release, ...firstRelease, ...release } };
  const config = configOf({ addons });
  return { config, facts, addons: planAddons(config, facts).addons };
}

function addonOf(name: string, entry: unknown = true, release: object = {}, others: object = {}): AddonPlan {
  return planOf({ [name]: entry, ...others }, release).addons.find((each) => each.name === name) ?? assert.fail(name);
}

/** Includes each version that `up` would refuse. */
function warningsOf(plan: ChartsPlan): string[] {
  const charts = plannedCharts(plan);
  return [...untestedWarnings(charts), ...limitWarnings(charts)];
}

const old = { defaults: "v1.4" };

describe("the versions of init", () => {
  for (const { name, example } of catalogue().filter(({ retired }) => !retired)) {
    it(`cause no warning or refusal for ${name}`, () => {
      const entry = { settings: name === "external-dns-cloudflare" ? { domains: ["example.net"] } : example };
      // The cluster has no GPU.
      const own = addonOf(name, entry).warnings?.filter((text) => !text.startsWith("the plugin runs on no node"));
      assert.deepEqual([...warningsOf(planOf({ [name]: entry })), ...(own ?? [])], []);
    });
  }

  it("have no known fault, once the next defaults are released", () => {
    for (const { name, example } of catalogue().filter(({ retired }) => !retired))
      assert.deepEqual(advisoryWarnings(planOf({ [name]: { settings: example } }, { defaults: "next" })), []);
  });

  it("accept a value that only the list of an earlier chart lacks", () => {
    const problemsOf = (release: object): string[] => {
      const { config, facts } = planOf({ "external-secrets": { values: { addedLater: true } } }, release);
      return planAddons(config, facts).problems.map(({ message }) => message);
    };
    assert.deepEqual([problemsOf({}), problemsOf(old)], [[], ["the chart has no such value"]]);
  });

  it("have the Capsule that its makers test with each Kubernetes, and the proxy that it requires", () => {
    const versionsWith = (kubernetes: string) =>
      ["capsule", "capsule-proxy"].map((name) => addonOf(name, true, { defaults: "v2.1", kubernetes }).version);
    assert.deepEqual(versionsWith("1.33.13"), ["0.15.2", "0.15.3"]);
    assert.deepEqual(versionsWith("1.34.1"), ["0.16.1", "0.16.0"]);
  });

  it("announce the upgrades that need care", () => {
    const steps = { flux: /flux migrate/, "rook-ceph": /Ceph from 19 to 20/, "istio-ztunnel": /ends open connections/ };
    for (const [name, expected] of Object.entries(steps)) {
      const charts = plannedCharts(planOf({ [name]: true })).filter(({ addon }) => addon === name);
      assert.match(stepWarnings(charts, () => addonOf(name, true, old).version).join(), expected);
    }
  });
});

describe("the CSI drivers of Rook", () => {
  const named = { charts: { "rook-ceph": "v1.20.7" } };

  it("are at the end of the hints for a newer Kubernetes", () => {
    const hints = (release: object): string[] => limitWarnings(plannedCharts(planOf({ "rook-ceph": true }, release)));
    assert.match(hints(old).join(), /use version 1.20$/);
    assert.match(hints({ ...old, ...named }).join(), /are missing; set `defaults: v1.5` or later in the release, with/);
    assert.deepEqual(hints({ defaults: "v1.5", ...named }), []);
  });

  it("get the values that the chart no longer has", () => {
    const pluginTolerations = [{ operator: "Exists" }];
    const csi = { pluginTolerations, provisionerReplicas: 3, enableCephfsDriver: false, cephcsi: { tag: "v3" } };
    const { values, objects } = addonOf("rook-ceph", { values: { csi } });
    assert.deepEqual(values.csi, { cephcsi: { tag: "v3" } });
    assert.deepEqual(
      objects.map(({ metadata, spec }) => [
        metadata.name,
        at(spec, "nodePlugin", "tolerations"),
        at(spec, "controllerPlugin", "replicas"),
      ]),
      [["rook-ceph.rbd.csi.ceph.com", pluginTolerations, 3]],
    );
  });

  it("include that for NFS with its accounts, if the values enable it", () => {
    const { objects, objectsBefore } = addonOf("rook-ceph", { values: { csi: { nfs: { enabled: true } } } });
    assert.deepEqual(
      [...objectsBefore, ...objects].map(({ metadata }) => metadata.name).filter((name) => name.includes("nfs")),
      ["nfs-ctrlplugin-sa", "nfs-nodeplugin-sa", "rook-ceph.nfs.csi.ceph.com"],
    );
  });

  it("must be those of the CSI operator before the upgrade", () => {
    const plan = planOf({ "rook-ceph": { values: { csi: { rookUseCsiOperator: false } } } });
    assert.match(limitWarnings(plannedCharts(plan)).join(), /remove `csi.rookUseCsiOperator`/);
  });

  it("are also in the template for Sveltos", () => {
    const { template, objects, objectsBefore } = addonOf("rook-ceph", { delivery: "sveltos" });
    assert.equal(objects.length, 2);
    assert.deepEqual([template?.objects, template?.objectsBefore], [objects, objectsBefore]);
  });

  it("are left to Rook 1.19, to earlier defaults, to an own add-on and to another tool", () => {
    const drivers = { chart: { repository: "https://charts.example.net", name: "ceph-csi-drivers", version: "1.0.4" } };
    for (const { objects, objectsBefore } of [
      addonOf("rook-ceph", { chart: { version: "v1.19.10" } }),
      addonOf("rook-ceph", true, { ...old, ...named }),
      addonOf("rook-ceph", true, {}, { drivers }),
      addonOf("rook-ceph", { chart: { allowBreaking: true } }),
    ]) {
      assert.deepEqual([...objectsBefore, ...objects], []);
    }
  });
});

describe("the image of SeaweedFS", () => {
  const serverOf = (release: object): unknown =>
    at(addonOf("seaweedfs", true, release).objects.at(-1), "spec", "template", "spec", "containers", 0);
  const flagsOf = (release: object): string[] =>
    (at(serverOf(release), "command") as string[]).filter((flag) => /telemetry|lance/.test(flag));

  it("separates buckets in a new site, and sends no statistics", () => {
    assert.ok(inRange(String(at(serverOf({}), "image")), ">=4.34"));
    assert.deepEqual(flagsOf({}), ["-master.telemetry=false", "-s3.port.lance=0"]);
  });

  it("decides the flags, whatever the defaults are", () => {
    const counts = ["4.09", "4.18", "4.42", "4.43", "4.55_large_disk", "latest"].map(
      (seaweedfs) => flagsOf({ ...old, imageTags: { seaweedfs } }).length,
    );
    assert.deepEqual(counts, [0, 0, 1, 2, 2, 2]);
  });
});

describe("the image of Zitadel", () => {
  const tagsOf = (entry: unknown, release?: object): unknown[] => {
    const { values } = addonOf("zitadel", entry, release);
    return [at(values, "image", "tag"), at(values, "login", "image", "tag")];
  };

  it("is the same for the server and the login", () => {
    assert.deepEqual(tagsOf(true), ["v4.23.2", "v4.23.2"]);
    assert.deepEqual(tagsOf(true, { ...old, imageTags: { zitadel: "v4.16.1" } }), ["v4.16.1", "v4.16.1"]);
  });

  it("never replaces one that can be newer, and has no warning for it", () => {
    const [newer, own] = [{ chart: { version: "10.6.0" } }, { values: { image: { tag: "v4.21.0" } } }];
    assert.deepEqual([...tagsOf(newer), ...tagsOf(own)], [undefined, undefined, "v4.21.0", undefined]);
    for (const zitadel of [newer, own]) assert.deepEqual(advisoryWarnings(planOf({ zitadel }, old)), []);
  });
});
