import assert from "node:assert/strict";
import { join } from "node:path";
import { upgradedData } from "../../../src/features/backups/guards/upgraded-data.ts";
import { renderStack } from "../../../src/features/gitops/cli/render/render-stack.ts";
import { backUpBeforeRender } from "../../../src/features/gitops/cli/render/upgrade-backups.ts";
import { repositoryPart } from "../../../src/features/gitops/plan/git-repository.ts";
import { StoredResources } from "../../../src/model/stored-resources.ts";
import { checkChartSteps } from "../../../src/program/guards/charts/chart-steps.ts";
import { irreversibleSteps } from "../../../src/program/guards/upgrades/irreversible-steps.ts";
import { deployedIn } from "../../../src/program/read/deployed.ts";
import { defaultsSite } from "../../support/defaults-site.ts";
import { problemIn } from "../../support/findings.ts";
import { stateWithObjects } from "../../support/stored-state.ts";

describe("the images of servers with data", () => {
  const site = defaultsSite();
  const cluster = (delivery: string, more = {}) =>
    site.cluster("a", {
      ...more,
      domain: "example.net",
      addons: {
        ...Object.fromEntries(["cloudnative-pg", "cert-manager", "flux", "sveltos"].map((name) => [name, true])),
        openebs: { settings: { defaultClass: true } },
        argocd: { settings: { repository: { url: "https://git.example.net/clusters.git" } } },
        ...{ seaweedfs: { delivery }, zitadel: { delivery } },
      },
    });
  const objects = () =>
    site.plan("a").addons.flatMap(({ name, version, values, objects }) => [{ name, version, values }, ...objects]);
  const older = { seaweedfs: "4.18", zitadel: "v4.13.1" };
  const upgrades =
    /image seaweedfs: the upgrade from 4.18 .* cannot be undone.*image zitadel: the upgrade from v4.13.1/s;
  const downgrades = /imageTags.seaweedfs.*would get 4.18.*imageTags.zitadel.*would get v4.13.1/s;

  it("are announced as irreversible, unless the release postpones them", () => {
    cluster("direct");
    const before = { objects: objects(), charts: () => undefined };
    site.release({ defaults: "v1.5" });
    assert.match(String(irreversibleSteps(site.plan("a"), before)), upgrades);
    site.release({ defaults: "v1.5", imageTags: { ...older, zitadel: "v4.13.2" } });
    assert.deepEqual(irreversibleSteps(site.plan("a"), before), []);
  });

  it("are only rendered without a state if they have no backups, or if the user accepts that", async () => {
    cluster("argocd");
    const { facts, addons } = site.plan("a");
    const earlier = repositoryPart(facts, addons).files;
    const items = [{ kind: "database", namespace: "zitadel", name: "db", addon: "zitadel" }];
    const problem = (more = {}, states = undefined) =>
      backUpBeforeRender({ ...site.plan("a"), earlier, backups: { items }, ...more }, states, assert.fail);
    assert.equal(await problem(), undefined);
    site.release({ defaults: "v1.5" });
    const [, key] = /^cannot back up zitadel .*`(upgrade-without-backup-zitadel-4-\d+): true`/.exec(await problem());
    assert.match(await problem({}, async () => ({ isKnown: false, reason: "locked" })), /zitadel .*\(locked\)/);
    assert.equal(await problem({ backups: undefined }), undefined);
    assert.equal(await problem({ unapplied: Object.keys(earlier) }), undefined);
    cluster("argocd", { acceptRisks: { [key]: true } });
    assert.equal(await problem(), undefined);
    site.release({ defaults: "v1.5", imageTags: { zitadel: "v4.99.0" } });
    assert.match(await problem(), /`upgrade-without-backup-zitadel-4-99: true`/);
  });

  it("get a backup of their data before an upgrade, and before nothing else", () => {
    cluster("direct");
    const old = objects();
    const own = { kind: "database", namespace: "zitadel", name: "db", addon: "zitadel" };
    const listed = { kind: "volume", namespace: "seaweedfs", name: "data" };
    const others = [
      { kind: "volume", namespace: "shop", name: "files" },
      { kind: "database", namespace: "seaweedfs", name: "orders" },
    ];
    const saved = (before: typeof old, items = [own, listed, ...others]) =>
      upgradedData(site.plan("a"), before, { backups: { items } }).map(({ addon, items }) => [addon, items]);
    assert.deepEqual(saved(old), []);
    site.release({ defaults: "v1.5" });
    assert.deepEqual(saved(old), [
      ["seaweedfs", [listed]],
      ["zitadel", [own]],
    ]);
    assert.deepEqual(saved(old, others), []);
    assert.deepEqual(saved([]), []);
    const upgraded = objects();
    site.release({ defaults: "v1.5", imageTags: older });
    assert.deepEqual(saved(upgraded), []);
  });

  it("have the same rules with digests", () => {
    const pinned = (tags: object) =>
      Object.fromEntries(Object.entries(tags).map(([name, tag]) => [name, `${tag}@sha256:${"1".repeat(64)}`]));
    cluster("direct");
    const before = { objects: objects(), charts: () => undefined };
    site.release({ imageTags: pinned(older) });
    assert.deepEqual(irreversibleSteps(site.plan("a"), before), []);
    site.release({ imageTags: pinned({ seaweedfs: "4.55", zitadel: "v4.20.5" }) });
    assert.match(String(irreversibleSteps(site.plan("a"), before)), upgrades);
  });

  it("are only downgraded by `up` if the release names the tag", async () => {
    cluster("direct");
    site.release({ defaults: "v1.5" });
    const resources = stateWithObjects(objects());
    const refusal = () =>
      checkChartSteps("a", site.plan("a"), { ...deployedIn(StoredResources.none), resources }).then(problemIn);
    assert.equal(await refusal(), undefined);
    site.release({ defaults: "v1.4" });
    assert.match(await refusal(), downgrades);
    site.release({ defaults: "v1.4", imageTags: older });
    assert.equal(await refusal(), undefined);
  });

  for (const delivery of ["flux", "argocd", "sveltos"]) {
    it(`have the same rules in the files for ${delivery}`, () => {
      const render = (release: object) => {
        site.release(release);
        return renderStack({ verb: "render", stack: "a", to: join(site.folder, "git"), json: false }, site.folder);
      };
      cluster(delivery, { acceptRisks: { "zitadel-instance-owner": true, "CVE-2026-54917": true } });
      render({ defaults: "v1.4" });
      assert.match(String(render({ defaults: "v1.5" }).warnings), upgrades);
      assert.throws(() => render({ defaults: "v1.4" }), downgrades);
      assert.ok(render({ defaults: "v1.4", imageTags: older }).changed.length > 0);
    });
  }
});
