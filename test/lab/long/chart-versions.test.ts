import assert from "node:assert/strict";
import { join } from "node:path";
import { catalogue } from "../../../src/catalogue/index.ts";
import type { StackOutcome } from "../../../src/cli/summary/outcome.ts";
import { renderOutcome } from "../../../src/cli/summary/outcome-text.ts";
import { newestDefaults } from "../../../src/config/defaults.ts";
import type { SharedConfig } from "../../../src/config/index.ts";
import { renderStaged } from "../../../src/features/gitops/cli/render/render-stack.ts";
import { ClusterApi } from "../../../src/lab/kubernetes/api.ts";
import { newestRevision, writeRevision } from "../../../src/lab/kubernetes/helm.ts";
import { World } from "../../../src/lab/world/world.ts";
import { releasedVersions } from "../../../src/model/defaults/defaults.ts";
import { writeAtomically } from "../../../src/util/write-atomically.ts";
import { byHand } from "../support/by-hand.ts";
import { setClock } from "../support/set-clock.ts";
import { silent, TestSite } from "../support/site.ts";

describe("versions of charts", () => {
  const site = new TestSite(["shared", "luna", "sol"]).withoutBackups();
  const reloader = catalogue().find(({ name }) => name === "reloader")?.chart ?? assert.fail();
  const tested = String(reloader.version);
  /** Changes the version of an add-on without an edit of a stack file, as a site's own add-on file or a fork can. */
  const setVersionInCode = (version: string): void => {
    reloader.version = version;
    releasedVersions[newestDefaults].charts.reloader = version;
  };
  const clocks: (() => void)[] = [];
  const passHours = (hours: number): unknown => clocks.unshift(setClock(Date.now() + hours * 3_600_000));
  const setAddons = (stack: string, addons: object): void =>
    site.edit(stack, (config) => Object.assign(config.addons as object, addons));
  const setRelease = (changes: object): void =>
    site.edit("shared", (config) => Object.assign((config as SharedConfig).releases.stable, changes));
  /** With the preview that decides whether there is anything to deploy. */
  const up = async (stack: string, flags = " --only"): Promise<StackOutcome> =>
    (await site.succeed(`up ${stack}${flags}`, silent, true))[stack];
  const changesOf = ({ changes }: StackOutcome): string[] => changes.map(({ urn }) => urn.replace(/.*::/, "")).sort();
  const about = (addon: string, { warnings = [] }: { warnings?: string[] }): string[] =>
    warnings.filter((text) => text.includes(addon));
  /** Like `helm upgrade` or `helm rollback`. */
  const helmInLuna = (name: string, version: string): void =>
    site.changeWorld((state) => {
      const apis = Object.values(state.parts.kubernetes?.clusters ?? {}).map(
        (cluster) => new ClusterApi(new World(state, () => undefined), cluster),
      );
      const api = apis.find((each) => each.get("v1", "Node", "lunacp01")) ?? assert.fail();
      const release = { name, namespace: name, chart: "" };
      const revision = (newestRevision(api, release)?.revision ?? 0) + 1;
      writeRevision(api, release, { name, version, workloads: () => [], definitions: {} }, revision, "deployed");
    });
  /** Keeps the pods of these workloads from starting, and repairs all others. */
  const breakInLuna = async (...names: string[]): Promise<void> => {
    site.changeWorld((state) => {
      const luna = Object.values(state.parts.kubernetes?.clusters ?? {}).find((cluster) =>
        Object.values(cluster.objects).some(({ metadata }) => metadata.name === "lunacp01"),
      );
      for (const [key, workload] of Object.entries(luna?.workloads ?? {})) {
        workload.needsSecrets = workload.needsSecrets.filter((name) => name !== "gone");
        if (names.some((name) => key.endsWith(`/${name}`))) workload.needsSecrets.push("gone");
      }
    });
    await byHand(site, "luna", ({ settle }) => settle());
  };
  const writeWidgets = (version: string, ...served: string[]): void => {
    const versions = served.map((name, index) => ({ name, served: true, storage: index === 0 }));
    const spec = { group: "example.net", scope: "Namespaced", names: { kind: "Widget", plural: "widgets" }, versions };
    const type = { apiVersion: "apiextensions.k8s.io/v1", kind: "CustomResourceDefinition" };
    const definition = { ...type, metadata: { name: "widgets.example.net" }, spec };
    writeAtomically(join(site.folder, "widgets/Chart.yaml"), `{ apiVersion: v2, name: widgets, version: ${version} }`);
    writeAtomically(join(site.folder, "widgets/crds/widgets.yaml"), JSON.stringify(definition));
  };
  const render = () =>
    renderStaged(
      { verb: "render", stack: "sol", to: join(site.folder, "git"), json: false, lab: true, folder: site.folder },
      site.folder,
    );

  before(async () => {
    for (const stack of ["luna", "sol"]) {
      site.edit(stack, (config) => {
        for (const key of Object.keys(config)) if (!["id", "release", "network"].includes(key)) delete config[key];
        const addons = { "cert-manager": true, "trust-manager": true, reloader: true };
        Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, addons });
      });
    }
    writeWidgets("1.0.0", "v1");
    setAddons("luna", { "rook-ceph": { chart: { version: "1.18.0" } }, widgets: { chart: { path: "widgets" } } });
    setAddons("sol", { flux: true, reloader: { delivery: "flux" } });
    site.edit("sol", (config) => Object.assign(config, { after: "luna", soak: "24h" }));
    const healthChecks = [{ resource: "deployments", name: "trust-manager", fields: { "status.readyReplicas": 1 } }];
    site.edit("luna", (config) => Object.assign(config, { rollout: { healthChecks } }));
    setRelease({ defaults: newestDefaults });
    await site.succeed("up");
    await render();
  });
  after(() => {
    setVersionInCode(tested);
    for (const restore of clocks) restore();
    site.remove();
  });

  it("a version in the release reaches luna, and sol only after its soak", async () => {
    passHours(48);
    setRelease({ charts: { "cert-manager": "1.22.92" }, gatewayApi: "v1.7.0" });
    const luna = await up("luna", "");
    assert.deepEqual(changesOf(luna), ["luna-cert-manager", "luna-gateway-api"]);
    assert.match(
      about("add-on cert-manager", luna).join("\n"),
      /^add-on cert-manager: Orrery has not tested version v1.22.92, .*$/,
    );
    assert.match(site.read(".orrery/lab/work/vendor/charts/SHA256SUMS"), /gateway-api-1\.7\.0\.tgz/);
    const waiting = await up("sol");
    assert.deepEqual(changesOf(waiting), []);
    assert.match(about("cert-manager", waiting).join(), /does not get cert-manager 1.22.92, .* 24 hours remaining/);
    passHours(25);
    await breakInLuna("cert-manager");
    await site.withEngine("sol", async (stack, options, messages) => {
      await stack.preview(options);
      assert.match(
        messages.map(({ text }) => text).join("\n"),
        /does not get cert-manager 1.22.92, because add-on cert-manager is not ready in cluster luna: .*gone/,
      );
    });
    await breakInLuna();
    helmInLuna("cert-manager", "v1.22.0");
    const rolledBack = (await site.succeed("preview sol --only")).sol;
    assert.deepEqual(changesOf(rolledBack), ["sol-gateway-api"], rolledBack.warnings.join("\n"));
    assert.match(about("cert-manager", rolledBack).join(), /because cluster luna runs cert-manager v1.22.0;/);
    helmInLuna("cert-manager", "v1.22.92");
    assert.deepEqual(changesOf(await up("sol")), ["sol-cert-manager", "sol-gateway-api"]);
  });

  it("a version in the code of an add-on does so too, also in rendered files", async () => {
    setVersionInCode("9.0.0");
    assert.deepEqual(changesOf(await up("luna")), ["luna-reloader"]);
    const cause = "cluster luna must run 9.0.0 for 24h; 24 hours remaining";
    const setting = "addons.reloader.chart.version";
    const warning = `add-on reloader keeps ${tested} instead of 9.0.0, because ${cause}; to get it now, set ${setting} to 9.0.0; to hold it back, set ${setting} to ${tested}`;
    const [waiting, files] = [await up("sol"), await render()];
    assert.deepEqual([changesOf(waiting), about("add-on reloader", waiting)], [[], [warning]]);
    assert.deepEqual([files.changed, about("reloader", files)], [[], [warning]]);
    assert.deepEqual(about("reloader", (await site.succeed("status sol")).sol), [
      `chart reloader ${tested} -> 9.0.0 waits, because ${cause}`,
    ]);
    passHours(25);
    await breakInLuna("reloader", "reloader-reloader");
    assert.match(about("reloader", await render()).join(), /because add-on reloader is not ready in cluster luna: /);
    await breakInLuna("trust-manager");
    assert.match(
      about("reloader", await render()).join(),
      /because a health check of cluster luna fails: .*trust-manager/,
    );
    // An add-on that neither changes nor has a health check blocks nothing.
    await breakInLuna("cert-manager");
    assert.match((await render()).changed.join(), /reloader/);
    await breakInLuna();
    assert.deepEqual(changesOf(await up("sol")), ["sol-reloader-helmrelease"]);
  });

  it("the preview shows a cluster's own versions, which do not wait, and the values that a chart lacks", async () => {
    setAddons("sol", {
      "cert-manager": { chart: { version: "v1.22.93" } },
      cilium: { chart: { version: "v1.20.99" } },
      reloader: { delivery: "flux", chart: { version: "9.1.0" }, values: { removed: true } },
    });
    const outcome = await site.run("preview sol --only");
    const text = renderOutcome(outcome, site.folder);
    assert.deepEqual(
      changesOf(outcome.stacks[0]),
      ["sol-cert-manager", "sol-cilium", "sol-reloader-helmrelease"],
      text,
    );
    assert.match(text, /^ {2}chart cert-manager: v1.22.92 -> v1.22.93$/m);
    assert.match(text, /add-on reloader: chart 9.1.0 does not have these values: removed;/);
  });

  it("a failed upgrade can be reverted until the cluster has the new version", async () => {
    const setRook = (version: string): void => setAddons("luna", { "rook-ceph": { chart: { version } } });
    const failAndRevert = async (kind: "error" | "lost"): Promise<string> => {
      setRook("1.19.0");
      const faults = [{ provider: "kubernetes", operation: "update", subject: "rook-ceph", kind }];
      assert.equal((await site.run("up luna --only", silent, { faults })).ok, false);
      setRook("1.18.0");
      return JSON.stringify((await site.run("preview luna --only")).stacks[0].failure ?? "accepted");
    };
    assert.equal(await failAndRevert("error"), '"accepted"');
    assert.match(await failAndRevert("lost"), /cluster luna has rook-ceph v1.19.0, which cannot be downgraded/);
    setRook("v1.19.0");
    assert.deepEqual(changesOf(await up("luna")), ["luna-rook-ceph"]);
    assert.equal((await up("luna")).result, "unchanged");
  });

  it("a change of values does not downgrade a chart that was upgraded by hand, unless that is supported", async () => {
    helmInLuna("rook-ceph", "v1.20.6");
    helmInLuna("reloader", "9.5.0");
    const reloaderOnly = { reloader: { values: { reloader: { logFormat: "text" } } } };
    setAddons("luna", reloaderOnly);
    assert.deepEqual(about("9.5.0", (await site.succeed("preview luna --only")).luna), [
      "add-on reloader: the cluster runs 9.5.0 instead of 9.0.0, and `up` replaces it with 9.0.0; to keep it, set addons.reloader.chart.version to 9.5.0",
    ]);
    setAddons("luna", { "rook-ceph": { chart: { version: "v1.19.0" }, values: { logLevel: "DEBUG" } } });
    const refusal = /cluster luna has rook-ceph v1.20.6, which cannot be downgraded/;
    assert.match(JSON.stringify((await site.run("preview luna --only")).stacks[0].failure), refusal);
    // The first request gets no answer, so the check is repeated before Helm runs.
    const faults = [{ provider: "kubectl", argument: "status!=superseded", kind: "error", times: 1 } as const];
    const mark = site.mark();
    assert.match(JSON.stringify((await site.run("up luna --only", silent, { faults })).stacks[0].failure), refusal);
    assert.deepEqual(site.recordsSince(mark, "helm.upgrade"), []);
    helmInLuna("rook-ceph", "v1.19.0");
  });

  it("an upgrade of the user's chart updates its definitions", async () => {
    writeWidgets("2.0.0", "v1", "v2");
    assert.deepEqual(about("widgets", await up("luna")), [
      "add-on widgets: `up` applies the CRDs of chart 2.0.0, except those of other tools and add-ons; new or changed: widgets.example.net",
    ]);
    const clusters = Object.values(site.world().parts.kubernetes?.clusters ?? {});
    assert.ok(clusters.some(({ definitions }) => "example.net/v2/Widget" in definitions));
  });

  it("the soak of a release begins even if luna does not have its new chart", async () => {
    setRelease({ charts: { "cert-manager": "1.22.92", flux: "2.99.0" } });
    await up("luna", "");
    assert.match(about("chart flux", (await site.succeed("status sol")).sol).join(), /waits, .* 24 hours remaining/);
  });
});
