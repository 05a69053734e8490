import assert from "node:assert/strict";
import { archivePath } from "../../../../src/addons/charts/archive.ts";
import { engineObjectsOf } from "../../../../src/addons/delivery/engine-objects.ts";
import { inputsField } from "../../../../src/addons/delivery/stored-inputs.ts";
import { types } from "../../../../src/model/resource-types.ts";
import { StoredResources } from "../../../../src/model/stored-resources.ts";
import {
  changedReleases,
  chartRecords,
  keyOf,
  plannedReleases,
  withSecrets,
} from "../../../../src/program/charts/changed-releases.ts";
import { type ClusterPlan, planCluster } from "../../../../src/program/plan/plan.ts";
import { deployedIn } from "../../../../src/program/read/deployed.ts";
import { testCluster, testShared } from "../../../support/site.ts";
import { managementSite } from "../../guards/management-site.ts";

describe("the releases that a run renders", () => {
  const secrets = { key: "hunter2" };

  function stateOf(plan: ClusterPlan, refreshed = (outputs: object) => outputs) {
    const releases = plannedReleases(plan)
      .filter(({ source }) => source === "release")
      .map(({ name, namespace, chart, values }) => ({
        name,
        namespace,
        chart: archivePath(chart),
        version: chart.version,
        values: withSecrets(values, secrets),
        timeout: plan.addons.find((each) => each.name === name)?.timeoutSeconds,
        skipAwait: !plan.addons.find((each) => each.name === name)?.awaited,
      }))
      .map((outputs) => (outputs.name === "reloader" ? refreshed(outputs) : outputs));
    const objects = [...engineObjectsOf(plan.addons, plan.facts).values()].flatMap((each) => each.objects);
    const entries = (parent: string, type: string, all: readonly object[]) =>
      all.map((outputs, index) => ({ urn: `urn:pulumi:sol::orrery::${parent}$${type}::${index}`, type, outputs }));
    const object = "kubernetes:core/v1:Object";
    const state = StoredResources.of([
      ...entries(types.cluster, types.platformAddons, [chartRecords(plan, deployedIn(StoredResources.none))]),
      ...entries(types.platformAddons, types.helmRelease, releases),
      ...entries(types.platformAddons, object, objects),
      ...entries(types.downstreamClusters, object, plan.downstream?.platform ?? []),
    ]);
    return { ...deployedIn(state), downstream: new Map([["media", {}]]) };
  }

  function own(delivery: string, nameOverride: string): ClusterPlan {
    const settings = delivery === "argocd" ? { repository: { url: "https://git.example.net/a.git" } } : {};
    const addons = {
      ...(delivery !== "direct" && { [delivery]: { settings } }),
      reloader: { delivery, values: { nameOverride } },
    };
    return planCluster("sol", { shared: testShared(), clusters: { sol: testCluster({ addons }) } });
  }

  function assertChanges(planOf: (value: string) => ClusterPlan, key: string): void {
    const changed = (value: string) => changedReleases(planOf(value), stateOf(planOf("a")), secrets).map(keyOf);
    assert.deepEqual([changed("a"), changed("b")], [[], [key]]);
  }

  for (const delivery of ["direct", "argocd", "flux", "sveltos"]) {
    it(`are only the changed ones with the delivery ${delivery}`, () =>
      assertChanges((value) => own(delivery, value), "reloader"));
  }

  for (const delivery of ["direct", "git"]) {
    it(`are only the changed ones of downstream clusters with the delivery ${delivery}`, () =>
      assertChanges(
        (nameOverride) =>
          planCluster("sol", managementSite({ delivery }, { addons: { reloader: { values: { nameOverride } } } })),
        "media/reloader",
      ));
  }

  it("include one that the provider upgrades with the same chart and values", () => {
    const plan = own("direct", "a");
    const count = (outputs: object, values = {}, inputs = {}) => {
      const refreshed = (old) => ({
        ...old,
        ...outputs,
        values: { ...old.values, ...values },
        [inputsField]: { ...old, ...inputs },
      });
      return changedReleases(plan, stateOf(plan, refreshed), secrets).length;
    };
    assert.equal(count({}, { added: true }), 0);
    assert.equal(count({}, { nameOverride: "set with Helm" }), 1);
    assert.equal(count({ version: "99.0.0" }), 1);
    assert.equal(count({}, {}, { timeout: 1 }), 1);
  });

  it("hide a password that the state does not list as a secret", () => {
    const plan = own("direct", "a");
    const state = stateOf(plan, (old) => ({
      ...old,
      values: { db: { password: "long-hunter2", host: "db.example.net" } },
    }));
    assert.deepEqual(changedReleases(plan, state, {})[0].storedSecrets, ["long-hunter2"]);
  });

  it("include one whose secret changes or is removed, with its earlier text", () => {
    const plan = own("direct", `\${secret:key}`);
    const earlier = (next: ClusterPlan, keys: Record<string, string>) =>
      changedReleases(next, stateOf(plan), keys).map(({ storedSecrets }) => storedSecrets[0]);
    assert.deepEqual(earlier(plan, secrets), []);
    assert.deepEqual(earlier(plan, { key: "other" }), ["hunter2"]);
    assert.deepEqual(earlier(own("direct", "plain"), {}), ["hunter2"]);
  });
});
