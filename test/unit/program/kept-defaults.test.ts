import assert from "node:assert/strict";
import { compareVersions } from "../../../src/config/compatibility.ts";
import { readStackFiles } from "../../../src/config/load.ts";
import { types } from "../../../src/model/resource-types.ts";
import { StoredResources } from "../../../src/model/stored-resources.ts";
import { earlierVersionsOfStaging } from "../../../src/program/charts/earlier-versions.compat.ts";
import { keptDefaults, siteDefaults } from "../../../src/program/charts/kept-defaults.ts";
import { startedDefaults } from "../../../src/program/charts/started-defaults.ts";
import { checkChartSteps } from "../../../src/program/guards/charts/chart-steps.ts";
import { deployedIn } from "../../../src/program/read/deployed.ts";
import { holdRelease } from "../../../src/program/staging/hold-release.ts";
import { defaultsSite } from "../../support/defaults-site.ts";
import { problemIn } from "../../support/findings.ts";
import { stateWithObjects } from "../../support/stored-state.ts";

describe("the defaults of a cluster", () => {
  const site = defaultsSite();
  const addons = { "istio-base": true };
  const istio = (stack: string, existing?: object) => site.version(stack, "istio-base", existing) ?? "";
  const published = (outputs?: object) => {
    const { releases } = readStackFiles(site.folder).shared;
    return { releases, images: {}, defaults: siteDefaults(outputs) };
  };
  const isRaised = (version: string) => compareVersions(version, "1.30") >= 0;
  beforeEach(() => site.cluster("a", { addons }));

  it("are the newest in a new cluster, even in an old site", () => {
    for (const outputs of [undefined, { releases: {} }])
      assert.ok(isRaised(istio("a", { published: published(outputs), deployed: deployedIn(StoredResources.none) })));
  });

  it("stay those with which a failed first `up` has begun", () => {
    const begun = (outputs: object) => {
      const resources = StoredResources.of([{ urn: "", type: types.platformAddons, outputs }]);
      return { published: published({ releases: {} }), deployed: { ...deployedIn(StoredResources.none), resources } };
    };
    const { facts } = site.plan("a", {
      published: published({ releases: {} }),
      deployed: deployedIn(StoredResources.none),
    });
    assert.ok(
      isRaised(
        istio("a", begun({ startedDefaults: startedDefaults(facts, deployedIn(StoredResources.none), "v1.4") })),
      ),
    );
    // Orrery 1.8 gave a new cluster those of its site, and recorded none.
    assert.equal(istio("a", begun({})), "1.29.10");
  });

  it("are not newer in a new production cluster than in staging, even if the release names none", async () => {
    site.up("a");
    site.cluster("b", { addons, after: "a" });
    const [old, deployed] = [published({ releases: {} }), deployedIn(StoredResources.none)];
    const held = await holdRelease(site.plan("b").config, old, deployed, async () => site.deployed.get("a"));
    assert.equal(istio("b", { published: held.published, isHeld: true, deployed }), "1.29.10");
    assert.equal(
      await holdRelease(site.plan("b").config, old, deployed, async () => deployedIn(StoredResources.none)),
      undefined,
    );
  });

  it("are those of 1.4 in a program that plans without a state", () => assert.equal(istio("a"), "1.29.10"));

  it("stay as deployed until the release names others, and when it no longer does", () => {
    site.up("a");
    assert.equal(istio("a", { published: published() }), "1.29.10");
    site.release({ defaults: "v1.5" });
    assert.ok(isRaised(istio("a")));
    site.up("a");
    site.release();
    assert.ok(isRaised(istio("a")));
  });

  it("are not called a typo if a newer Orrery has written them", () => {
    site.release({ defaults: "v2.40" });
    assert.throws(() => istio("a"), /it needs a newer Orrery/);
  });

  it("apply again when a named version is reverted", () => {
    site.release({ charts: { "istio-base": "1.29.11" } });
    site.up("a");
    site.release();
    assert.equal(istio("a"), "1.29.10");
  });

  it("include the versions of 1.3, also for a further chart of their group", () => {
    site.up("a", { "istio-base": "1.29.6" });
    site.cluster("a", { addons: { ...addons, istiod: true } });
    assert.deepEqual([istio("a"), site.version("a", "istiod")], ["1.29.6", "1.29.6"]);
    site.release({ charts: { istiod: "1.29.10" } });
    assert.equal(istio("a"), "1.29.10");
  });

  it("give a new add-on in production the earlier version that staging runs", async () => {
    site.up("a", { "istio-base": "1.29.6" });
    site.cluster("b", { addons, after: "a" });
    const kept = await earlierVersionsOfStaging(
      site.plan("b"),
      () => undefined,
      async () => site.deployed.get("a"),
    );
    assert.equal(istio("b", { kept }), "1.29.6");
  });

  it("wait for staging if they are newer, but not if the release only names the deployed ones", async () => {
    site.cluster("b", { addons, after: "a" });
    for (const stack of ["a", "b"]) site.up(stack);
    const deployed = site.deployed.get("b");
    deployed.release.published = { fileIds: {} };
    const hold = () => holdRelease(site.plan("b").config, published(), deployed, async () => site.deployed.get("a"));
    site.release({ defaults: "v1.4" });
    assert.equal(await hold(), undefined);
    site.release({ defaults: "v1.5" });
    const held = await hold();
    assert.match(held.reason.text, /does not get the defaults v1.5, because cluster a does not run/);
    assert.equal(istio("b", { published: held.published, isHeld: true }), "1.29.10");
  });

  it("do not return to the earlier ones if staging fails after production has begun with them", async () => {
    site.cluster("b", { addons, after: "a" });
    site.up("b");
    const startedDefaults = { defaults: "v1.5", imageTags: { openbao: "2.6.7", seaweedfs: "4.98" } };
    const platform = { urn: "", type: types.platformAddons, outputs: { startedDefaults } };
    const deployed = { ...site.deployed.get("b"), resources: StoredResources.of([platform]) };
    deployed.release.published = { fileIds: {} };
    site.release({ ...startedDefaults, kubernetes: "1.35.5" });
    const held = await holdRelease(site.plan("b").config, published(), deployed, () => Promise.reject("down"));
    const { kubernetes, defaults, imageTags } = held.published.releases.stable;
    assert.deepEqual([kubernetes, { defaults, imageTags }], ["1.35.4", startedDefaults]);
  });

  it("cannot be reverted at the cost of Rook's drivers, while a cluster with its own drivers can have them", async () => {
    site.cluster("a", { addons: { "rook-ceph": { chart: { version: "v1.20.7" } } } });
    const refusalAfter = (defaults: string) => {
      site.release({ defaults });
      site.up("a");
      const objects = site.plan("a").addons.flatMap((each) => [...each.objectsBefore, ...each.objects]);
      site.release({ defaults: "v1.4" });
      const resources = stateWithObjects(objects);
      return checkChartSteps("a", site.plan("a"), { ...site.deployed.get("a"), resources }).then(problemIn);
    };
    assert.equal(await refusalAfter("v1.4"), undefined);
    assert.match(String(await refusalAfter("v1.5")), /the CSI drivers are missing/);
  });

  it("leave a downstream cluster its versions of 1.3 when only the management cluster has newer ones", () => {
    site.release({ defaults: "v1.5" });
    site.up("a");
    const urn = `urn:pulumi:a::orrery::${types.downstreamClusters}$${types.helmRelease}::a`;
    const outputs = { name: "edge-cert-manager", version: "v1.21.1", values: {} };
    const resources = StoredResources.of([{ urn, type: types.helmRelease, outputs }]);
    const config = { ...site.plan("a").config, downstream: { clusters: { edge: {} } } };
    const { earlierVersions } = keptDefaults(config, { ...site.deployed.get("a"), resources });
    assert.deepEqual(earlierVersions?.charts, { "edge/cert-manager": "v1.21.1" });
  });

  it("are not newer in a new production cluster than in staging", async () => {
    site.up("a");
    site.release({ defaults: "v1.5" });
    site.cluster("b", { addons, after: "a" });
    const hold = () =>
      holdRelease(site.plan("b").config, published({ releases: {} }), deployedIn(StoredResources.none), async () =>
        site.deployed.get("a"),
      );
    assert.equal(istio("b", { published: (await hold()).published, isHeld: true }), "1.29.10");
    site.up("a");
    assert.equal(await hold(), undefined);
  });

  it("are the site's in a new production cluster while the state of staging cannot be read", async () => {
    site.release({ defaults: "v1.5" });
    site.cluster("b", { addons, after: "a" });
    const hold = (read) =>
      holdRelease(site.plan("b").config, published({ releases: {} }), deployedIn(StoredResources.none), read);
    const held = await hold(() => Promise.reject(new Error("access denied")));
    assert.match(held.reason.text, /defaults v1.4, because the state of cluster a cannot be read: access denied/);
    assert.equal(await hold(async () => deployedIn(StoredResources.none)), undefined);
  });
});
