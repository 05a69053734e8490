import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { levelLabel } from "../../../src/addons/plan/namespaces.ts";
import { recordOf } from "../../../src/lab/kubernetes/helm-record.ts";
import { byHand } from "../support/by-hand.ts";
import { importOf } from "../support/import.ts";
import { TestSite } from "../support/site.ts";

describe("add-ons next to the user's applications", function () {
  this.bail(true);
  const site = TestSite.onBareMetal();
  after(() => site.remove());
  const chart = { repository: "oci://registry.example.net/charts", name: "app-template", version: "4.1.2" };
  const labels = { [levelLabel]: "privileged", team: "family" };
  const objects = () => Object.values(site.world().parts.kubernetes?.clusters ?? {})[0].objects;
  const up = async (addons: object, previewFirst = false): Promise<string> => {
    const metal = [{ role: "controlplane", suffix: 11, installDisk: "/dev/sda" }];
    site.edit("home", (config) => Object.assign(config, { metal, addons }));
    const { stacks } = await site.run("up home", undefined, { previewFirst });
    return stacks.flatMap(({ failure }) => (failure ? JSON.stringify(failure) : [])).join();
  };
  const subtitles = { chart, namespace: "media" };

  it("use an existing namespace and the chart of another application, and change neither", async () => {
    assert.equal(await up({ recipes: { chart }, reloader: true }), "");
    await byHand(site, "home", ({ api }) => {
      api.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: "media", labels } });
      api.apply(recordOf({ name: "player", namespace: "media" }, { chart: chart.name }, 1, "deployed", "helm"));
      for (const namespace of ["media", "recipes"]) {
        api.apply({ apiVersion: "apps/v1", kind: "Deployment", metadata: { name: "player", namespace } });
      }
    });
    assert.equal(await up({ recipes: { chart }, reloader: true, subtitles }), "");
    assert.ok(objects()["Secret./media/sh.helm.release.v1.subtitles.v1"]);
    assert.deepEqual(objects()["Namespace.//media"].metadata.labels, labels);
  });

  it("do not take that namespace over after the state is lost", async () => {
    rmSync(join(site.folder, ".orrery/lab/state/.pulumi/stacks/orrery/home.json"));
    await importOf(site, "home");
    assert.equal(await up({ recipes: { chart }, reloader: true, subtitles }), "");
    assert.deepEqual(objects()["Namespace.//media"].metadata.labels, labels);
  });

  it("do not delete their own namespace while it has the user's objects", async () => {
    assert.match(await up({ reloader: true, subtitles }), /cannot delete namespace recipes: .*Deployment player/);
    assert.ok(objects()["Deployment.apps/recipes/player"]);
    assert.ok(Object.keys(objects()).some((key) => key.includes("sh.helm.release.v1.recipes")));
  });

  it("leave both namespaces once the hint is followed, and delete an empty one", async () => {
    // After a failed run, `up` would deploy even without a change.
    assert.equal(await up({ recipes: { chart }, reloader: true, subtitles }), "");
    assert.equal(await up({ recipes: { chart, keepNamespace: true }, reloader: true, subtitles }, true), "");
    assert.equal(await up({}), "");
    const left = Object.keys(objects()).filter((key) => /^(Deployment|Namespace).*(media|recipes|reloader)/.test(key));
    assert.deepEqual(left.sort(), [
      "Deployment.apps/media/player",
      "Deployment.apps/recipes/player",
      "Namespace.//media",
      "Namespace.//recipes",
    ]);
    assert.deepEqual(objects()["Namespace.//media"].metadata.labels, labels);
    assert.deepEqual(objects()["Namespace.//recipes"].metadata.labels, { [levelLabel]: "baseline" });
  });

  it("neither relabel nor delete a namespace that the user has recreated, even after a refresh", async () => {
    assert.equal(await up({ shop: { chart } }), "");
    await byHand(site, "home", async ({ api, settle }) => {
      api.delete("v1", "Namespace", "shop");
      await settle();
      await settle();
      api.create({ apiVersion: "v1", kind: "Namespace", metadata: { name: "shop", labels } });
    });
    await site.refresh("home");
    assert.match(await up({ shop: { chart, podSecurity: "restricted" } }), /cannot change namespace shop/);
    assert.match(await up({}), /cannot delete namespace shop: kubectl has created/);
    assert.equal(await up({ shop: { chart, keepNamespace: true } }), "");
    assert.equal(await up({}), "");
    assert.deepEqual(objects()["Namespace.//shop"].metadata.labels, labels);
  });
});
