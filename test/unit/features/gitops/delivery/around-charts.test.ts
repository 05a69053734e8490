import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import type { AddonPlan, KubernetesObject } from "../../../../../src/addons/addon.ts";
import { argoObjects } from "../../../../../src/features/gitops/delivery/argocd.ts";
import { type DeliveredAddon, deliveredBy } from "../../../../../src/features/gitops/delivery/delivered.ts";
import { sveltosAddons, sveltosProfiles } from "../../../../../src/features/gitops/delivery/sveltos.ts";
import { repositoryPart } from "../../../../../src/features/gitops/plan/git-repository.ts";
import { runMocked } from "../../../../support/mocks.ts";
import { wiredPlatform } from "../../../../support/wired.ts";
import { examplePlans } from "../../../addons/delivery/example.ts";
import { factsOf, newPlatform } from "../../../addons/facts.ts";

/**
 * Returns three dependent add-ons: `database`, then `rules` without a chart, then `portal`, which has an object before
 * its chart and which nothing waits for.
 */
function plans(delivery: AddonPlan["delivery"]): AddonPlan[] {
  const [network, database, portal] = examplePlans(delivery) as [AddonPlan, AddonPlan, AddonPlan];
  const { chart: _, ...withoutChart } = database;
  const settings: KubernetesObject = {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name: "settings", namespace: "portal" },
  };
  const rule: KubernetesObject = {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name: "rule", namespace: "elsewhere" },
  };
  const rules = { ...withoutChart, name: "rules", version: "", values: {}, objects: [rule], after: ["database"] };
  const changed = { ...portal, after: ["rules"], objectsBefore: [settings], awaited: false, secrets: [] };
  return [network, database, ...[rules, changed].map(withOwnTemplate)];
}

/** Applies changes of a plan to the template for Sveltos. */
function withOwnTemplate(addon: AddonPlan): AddonPlan {
  const { template, objectsBefore, objects } = addon;
  return template ? { ...addon, template: { ...template, objectsBefore, objects } } : addon;
}

function delivered(delivery: AddonPlan["delivery"]): DeliveredAddon[] {
  return deliveredBy(delivery, plans(delivery));
}

function named(delivery: AddonPlan["delivery"], name: string): DeliveredAddon {
  return delivered(delivery).find((addon) => addon.name === name) as DeliveredAddon;
}

describe("objects around a chart, and add-ons without one", () => {
  for (const delivery of ["direct", "argocd"] as const) {
    it(`${delivery}: Pulumi applies the objects in order`, async () => {
      const program = () => wiredPlatform("sol", { ...newPlatform(), addons: plans(delivery) });
      const { resources } = await runMocked(program, {}, "sol");
      const chart = (name: string) => (delivery === "argocd" ? `sol-${name}-application` : `sol-${name}`);
      const waits = Object.fromEntries(resources.map(({ name, dependsOn }) => [name, dependsOn]));
      assert.deepEqual(waits["sol-rules-configmap-elsewhere-rule"], [chart("database")]);
      const early = "sol-portal-configmap-settings";
      assert.deepEqual(waits[early], ["sol-namespace-portal", "sol-rules-configmap-elsewhere-rule"]);
      assert.deepEqual(waits[chart("portal")], ["sol-namespace-portal", early, "sol-rules-configmap-elsewhere-rule"]);
      assert.equal(waits[chart("rules")], undefined, "there is no reference to the missing chart");
      const inputs: Record<string, unknown> = resources.find(({ name }) => name === chart("portal"))?.inputs ?? {};
      const waitsForIt =
        delivery === "direct" ? inputs.skipAwait !== true : JSON.stringify(inputs).includes("pulumi.com/waitFor");
      assert.equal(waitsForIt, false);
    });
  }

  it("creates a Secret that two add-ons use only once, and both wait for it", async () => {
    const secret = {
      configKey: "token",
      description: "a token",
      name: "token",
      namespace: "portal",
      keys: { key: "" },
    };
    const [network, database, , portal] = plans("direct") as [AddonPlan, AddonPlan, AddonPlan, AddonPlan];
    const addons = [network, { ...database, secrets: [secret] }, { ...portal, after: [], secrets: [secret] }];
    const program = () =>
      wiredPlatform("sol", { ...newPlatform(), addons, secrets: { token: pulumi.secret("canary") } });
    const { resources } = await runMocked(program, {}, "sol");
    const waiting = resources.filter(({ dependsOn }) => dependsOn.includes("sol-secret-portal-token"));
    assert.deepEqual(waiting.map(({ name }) => name).sort(), [
      "sol-database",
      "sol-portal",
      "sol-portal-configmap-settings",
    ]);
    assert.equal(resources.filter(({ type }) => type.endsWith(":Secret")).length, 1);
  });

  it("argocd: objects before a chart are in the previous wave", () => {
    const waves = (name: string) =>
      argoObjects(named("argocd", name)).map(({ kind, metadata }) => [
        kind,
        metadata.annotations?.["argocd.argoproj.io/sync-wave"],
      ]);
    assert.deepEqual(waves("portal"), [
      ["ConfigMap", "3"],
      // In the same wave as the chart, because nothing waits for it.
      ["Page", "4"],
    ]);
    assert.deepEqual(waves("rules"), [["ConfigMap", "3"]]);
  });

  it("flux: releases only wait for releases, and objects have separate folders", () => {
    assert.deepEqual(named("flux", "portal").after, ["rules"]);
    assert.deepEqual(named("flux", "portal").afterReleases, ["database"]);
    const { files } = repositoryPart(factsOf("sol"), plans("flux"));
    assert.deepEqual(Object.keys(files), [
      "clusters/sol/flux/objects/portal-before/objects.yaml",
      "clusters/sol/flux/objects/portal/objects.yaml",
      "clusters/sol/flux/objects/rules/objects.yaml",
      "clusters/sol/flux/platform/database.yaml",
      "clusters/sol/flux/platform/portal.yaml",
      "clusters/sol/flux/platform/rules.yaml",
    ]);
    const portal = files["clusters/sol/flux/platform/portal.yaml"] ?? "";
    assert.match(portal, /dependsOn:\n {4}- name: database\n/);
    assert.match(portal, /name: portal-before\n/);
    assert.match(portal, /path: \.\/clusters\/sol\/flux\/objects\/portal-before\n/);
    assert.equal(portal.match(/disableWait: true/g)?.length, 2);
    assert.doesNotMatch(files["clusters/sol/flux/platform/rules.yaml"] ?? "", /HelmRelease|HelmRepository/);
  });

  it("sveltos: profiles have the same order", () => {
    const profiles = [...sveltosProfiles(sveltosAddons(plans("sveltos")), factsOf("sol")).values()]
      .flat()
      .filter(({ kind }) => kind === "ClusterProfile")
      .map(({ metadata, spec }) => [metadata.name, (spec as { dependsOn?: string[] }).dependsOn]);
    assert.deepEqual(profiles, [
      ["database", undefined],
      ["rules-objects", ["database"]],
      ["portal-namespace", undefined],
      ["portal-before", ["portal-namespace", "rules-objects"]],
      ["portal", ["portal-namespace", "rules-objects", "portal-before"]],
      ["portal-objects", ["portal"]],
    ]);
  });
});

describe("a manifest with Prune=false", () => {
  it("keeps that option if Git manages its add-on", () => {
    const key = "argocd.argoproj.io/sync-options";
    const objects = [{ [key]: "Prune=false" }, {}].map((annotations) => ({ metadata: { name: "data", annotations } }));
    const rendered = argoObjects({ fromGit: true, objectsBefore: [], objects });
    assert.deepEqual(
      rendered.map(({ metadata }) => metadata.annotations[key].split(",")[0]),
      ["Prune=false", "Prune=true"],
    );
  });
});
