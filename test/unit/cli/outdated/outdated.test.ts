import assert from "node:assert/strict";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseDocument, stringify } from "yaml";
import type { Chart } from "../../../../src/addons/addon.ts";
import { compare, type Outdated } from "../../../../src/cli/outdated/outdated.ts";
import type { Reach } from "../../../../src/cli/outdated/proposal.ts";
import type { VersionSources } from "../../../../src/cli/outdated/sources.ts";
import { outdatedText } from "../../../../src/cli/outdated/text.ts";
import { partsOf } from "../../../../src/cli/outdated/versioned-parts.ts";
import { readStackFiles } from "../../../../src/config/load.ts";
import type { Deployed } from "../../../../src/model/facts.ts";
import { StoredResources } from "../../../../src/model/stored-resources.ts";
import { planCluster } from "../../../../src/program/plan/plan.ts";
import { deployedIn } from "../../../../src/program/read/deployed.ts";
import { fleet } from "../../../support/fleet.ts";
import { sharedValue } from "../../../support/site.ts";

type Values = Record<string, unknown>;

interface Options {
  /** @default all */
  stacks?: string[];
  update?: Reach;
  unreadable?: string;
}

describe("outdated", () => {
  let folder: string;
  let deployed: Map<string, Deployed>;
  const path = (stack: string): string => join(folder, `Pulumi.${stack}.yaml`);
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-outdated-"));
    deployed = new Map();
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  /** Writes and deploys clusters with these add-ons. */
  function deploy(clusters: Record<string, Values>, release: Values = {}): void {
    const stable = {
      talos: "v1.13.9",
      kubernetes: "1.34.1",
      cilium: "1.20.1",
      gatewayApi: "1.6.1",
      image: { source: "factory" },
      ...release,
    };
    writeFileSync(path("shared"), stringify({ config: { "orrery:shared": sharedValue({ releases: { stable } }) } }));
    for (const [index, [stack, addons]] of Object.entries(clusters).entries()) {
      const cluster = {
        id: 50 + index,
        release: "stable",
        network: { mode: "vlan" },
        controlPlanes: { count: 1 },
        workers: {},
        addons,
      };
      writeFileSync(path(stack), stringify({ config: { "orrery:cluster": cluster } }));
      const plan = planCluster(stack, readStackFiles(folder));
      deployed.set(stack, {
        ...deployedIn(StoredResources.none),
        release: { ...plan.facts.release, name: "stable" },
        outputs: () => ({ addons: plan.addons }),
      });
    }
  }

  /** @param published newer versions by chart, each with an optional `kubeVersion`; null for a source that is down */
  function run(
    published: Record<string, string[] | null>,
    { stacks, update, unreadable }: Options = {},
  ): Promise<Outdated> {
    const files = readStackFiles(folder);
    const all = Object.keys(files.clusters);
    const parts = all.flatMap((stack) => partsOf(stack, planCluster(stack, files)));
    const entries = (name: string): string[][] => {
      if (published[name] === null) throw new Error(`${name} is down`);
      const current = parts.filter((part) => (part.chart ?? part).name === name).map(({ version }) => version);
      return [...(published[name] ?? []), ...current].map((entry) => entry.split(" "));
    };
    const list = async (name: string) => entries(name).map(([version]) => version);
    const sources = {
      talos: () => list("talos"),
      kubernetes: () => list("kubernetes"),
      chart: ({ name }: Chart) => list(name),
      kubeVersion: async ({ name, version }: Chart) => entries(name).find(([each]) => each === version)?.[1],
    } as unknown as VersionSources;
    const texts = Object.fromEntries(["shared", ...all].map((stack) => [stack, readFileSync(path(stack), "utf8")]));
    const survey = { project: folder, files, stacks: stacks ?? all, deployed, programs: [], sources };
    return compare({ ...survey, unreadable: new Map(unreadable ? [[unreadable, "no state"]] : []) }, texts, update);
  }

  async function written(published: Parameters<typeof run>[0], options: Options = {}): Promise<string[] | undefined> {
    const { changes } = await run(published, { update: "newest", ...options });
    for (const [stack, state] of deployed) planCluster(stack, readStackFiles(folder), { deployed: state });
    // defaults.test.ts covers the line for the defaults.
    return changes
      ?.filter(({ path }) => !path.endsWith(".defaults"))
      .map(({ path, to, clusters }) => `${path.replace("releases.stable.", "")} ${to} ${clusters}`);
  }
  const rowOf = ({ versions }: Outdated, name: string) => versions.find((row) => row.name === name) ?? assert.fail();
  const app = { chart: { repository: "https://charts.example.net", version: "1.0.0" } };
  const kubernetes = ["1.34.9", "1.35.3", "1.36.2", "1.37.0", "1.38.0-rc.0"];

  it("shows what runs, the newest patch, and the newest version that fits", async () => {
    deploy({ a: {} });
    assert.deepEqual(rowOf(await run({ kubernetes }), "kubernetes"), {
      ...{ cluster: "a", release: "stable", name: "kubernetes", status: "outdated", running: "1.34.1" },
      ...{ wanted: "1.34.1", origin: "release", patch: "1.34.9", fits: "1.35.3", latest: "1.37.0", known: true },
      reason: "1.36.2 does not fit: cluster a runs Kubernetes 1.34.1, which is upgraded one minor version at a time",
    });
    assert.equal(readStackFiles(folder).shared.releases.stable?.kubernetes, "1.34.1");
  });

  it("writes patches or one step, and no second step before up", async () => {
    deploy({ a: { crossplane: true } }, { charts: { crossplane: "2.3.4" } });
    const published = { kubernetes, crossplane: ["2.3.5", "2.4.1", "2.5.0", "3.0.0"] };
    assert.deepEqual(await written(published, { update: "patches" }), [
      "kubernetes 1.34.9 a",
      "charts.crossplane 2.3.5 a",
    ]);
    assert.deepEqual(await written(published), ["kubernetes 1.35.3 a", "charts.crossplane 2.4.1 a"]);
    assert.deepEqual(await written(published), []);
  });

  it("keeps a new cluster in the ranges of Orrery, Talos, Cilium and Cluster API", async () => {
    deploy({ a: {} });
    deployed.clear();
    const published = { kubernetes, talos: ["v1.14.5", "v1.99.0"] };
    assert.deepEqual(await written(published), ["talos v1.14.5 a", "kubernetes 1.36.2 a"]);
    assert.equal(rowOf(await run({ kubernetes, cilium: ["1.99.0"] }), "kubernetes").fits, "1.37.0");
    deploy({ a: { "cert-manager": true, "cluster-api-operator": true } }, { charts: { "cluster-api": "v1.12.10" } });
    deployed.clear();
    assert.equal(rowOf(await run({ ...published, cilium: ["1.99.0"] }), "kubernetes").fits, "1.36.2");
  });

  it("raises Cluster API as far as its providers allow", async () => {
    deploy({ a: { "cert-manager": true, "cluster-api-operator": true } });
    assert.match(String(await written({ "cluster-api": ["1.15.1", "1.16.0"] })), /^charts.cluster-api v?1.15.1 a$/);
  });

  it("obeys the kubeVersion of the charts in all clusters of a release", async () => {
    deploy({ a: {}, b: { app } });
    const published = { kubernetes, app: ["1.0.0 <1.35.0-0", "1.1.0 >=1.30.0-0", "2.0.0 >=1.36.0-0"] };
    assert.deepEqual(await written(published, { stacks: ["a"] }), ["kubernetes 1.34.9 a,b"]);
    assert.deepEqual(await written(published), ["kubernetes 1.35.3 a,b", "addons.app.chart.version 1.1.0 b"]);
  });

  it("raises an override that is ahead of the release, and keeps one that holds a chart back", async () => {
    const at = (version: string) => ({ reloader: { chart: { version } } });
    deploy({ a: at("2.0.0"), b: at("2.2.0"), c: { reloader: true } }, { charts: { reloader: "2.1.0" } });
    assert.equal(rowOf(await run({}), "reloader").status, "held");
    assert.deepEqual(await written({ reloader: ["2.3.0"] }), [
      "addons.reloader.chart.version 2.3.0 b",
      "charts.reloader 2.3.0 c",
    ]);
  });

  it("gives the charts of Istio one version that all of them have", async () => {
    deploy({ a: { "istio-base": true, istiod: true } }, { charts: { istiod: "1.29.6" } });
    assert.deepEqual(await written({ base: ["1.29.7", "1.29.8"], istiod: ["1.29.7"] }), ["charts.istiod 1.29.7 a"]);
  });

  it("keeps the limits of the catalogue for an older Cilium and Kubernetes", async () => {
    deploy({ a: { "cert-manager": true } }, { kubernetes: "1.32.1", cilium: "1.19.1", gatewayApi: undefined });
    const published = { "gateway-api": ["1.4.9", "1.5.1", "1.7.1"], "cert-manager": ["v1.19.99", "v1.21.2"] };
    assert.deepEqual(await written(published), ["gatewayApi 1.4.9 a", "charts.cert-manager v1.19.99 a"]);
  });

  it("does not offer a Rook without CSI drivers", async () => {
    deploy({ a: { "rook-ceph": true } });
    assert.deepEqual(await written({ "rook-ceph": ["v1.19.99", "v1.20.6"] }), ["charts.rook-ceph v1.19.99 a"]);
  });

  it("keeps Kubernetes within the limit of Rook, and raises both if the cluster has the CSI drivers", async () => {
    const published = { kubernetes: ["1.35.9", "1.36.2"], "rook-ceph": ["v1.20.6"] };
    const release = { talos: "v1.14.1", kubernetes: "1.35.1" };
    deploy({ a: { "rook-ceph": true } }, release);
    assert.equal(
      rowOf(await run(published), "kubernetes").reason,
      "1.36.2 does not fit: rook-ceph v1.19.10 supports Kubernetes 1.30 to 1.35",
    );
    assert.deepEqual(await written(published), ["kubernetes 1.35.9 a"]);
    deploy({ a: { "rook-ceph": true, "ceph-csi-drivers": app } }, release);
    assert.deepEqual(await written(published), ["kubernetes 1.36.2 a", "charts.rook-ceph v1.20.6 a"]);
  });

  it("offers patches to a cluster that is already beyond a limit", async () => {
    deploy({ a: { "rook-ceph": true } }, { talos: "v1.14.1", kubernetes: "1.36.1" });
    assert.deepEqual(await written({ kubernetes, "rook-ceph": ["v1.19.99"] }), [
      "kubernetes 1.36.2 a",
      "charts.rook-ceph v1.19.99 a",
    ]);
  });

  it("distinguishes what is known to fit from what is newer than Orrery knows", async () => {
    deploy({ a: { "cert-manager": true, reloader: true, spegel: true, app } });
    const published = { kubernetes, "cert-manager": ["v1.99.0"], reloader: ["2.2.99"], spegel: ["9.0.0"] };
    const result = await run(published, { update: "newest" });
    assert.deepEqual(
      result.versions.flatMap(({ name, known, caveat }) => (known ? [] : `${name}: ${caveat}`)),
      [
        "kubernetes: 1.35.3 is not known to work with cert-manager v1.99.0",
        "app: Orrery does not know this chart",
        "cert-manager: v1.99.0 is newer than Orrery knows",
        "spegel: 9.0.0 is newer than Orrery knows",
      ],
    );
    assert.match(outdatedText(result), /charts.spegel: .* -> 9.0.0 \(a\); 9.0.0 is newer than Orrery knows/);
  });

  it("leaves Talos alone if the release has images of its extensions", async () => {
    const extensions = [{ name: "siderolabs/iscsi-tools", image: "example.net/iscsi-tools:v1" }];
    deploy({ a: {} }, { image: { source: "imager", repository: "example.net/talos" }, extensions });
    assert.deepEqual(await written({ talos: ["v1.13.12"] }), []);
  });

  it("waits for the end of an upgrade", async () => {
    deploy({ a: {} });
    Object.assign(deployed.get("a") ?? {}, { upgradingTo: { talos: "v1.13.9", kubernetes: "1.34.2" } });
    assert.deepEqual(await written({ kubernetes }), []);
  });

  it("reports a silent source as unknown, with what depends on it", async () => {
    deploy({ a: { app } });
    const result = await run({ kubernetes, app: null });
    const unknown = result.versions.filter(({ status }) => status === "unknown");
    assert.deepEqual(
      unknown.map(({ name, patch, fits, reason }) => [name, patch, fits, reason]),
      [
        ["kubernetes", "1.34.9", "unknown", "app is down"],
        ["app", "unknown", "unknown", "app is down"],
      ],
    );
    assert.equal(result.ok, false);
    assert.deepEqual(await written({ kubernetes, app: null }, { update: "patches" }), ["kubernetes 1.34.9 a"]);
  });

  it("does not edit a release if the state of one of its clusters is unknown", async () => {
    deploy({ a: {}, b: {} });
    const { ok, changes } = await run({ kubernetes }, { stacks: ["a"], update: "patches", unreadable: "b" });
    assert.deepEqual([ok, changes], [false, []]);
  });

  it("edits the overrides of downstream clusters", async () => {
    cpSync(join(fleet, "../platform"), folder, { recursive: true });
    const document = parseDocument(readFileSync(path("sol"), "utf8"));
    const addon = ["config", "orrery:cluster", "downstream", "clusters", "media", "addons", "reloader"];
    document.setIn(addon, { chart: { version: "9.0.0" } });
    writeFileSync(path("sol"), String(document));
    assert.deepEqual(await written({ reloader: ["9.0.1"] }, { update: "patches" }), [
      "downstream.clusters.media.addons.reloader.chart.version 9.0.1 sol/media",
    ]);
  });
});
