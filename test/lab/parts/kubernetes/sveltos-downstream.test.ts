import assert from "node:assert/strict";
import { addonsBySveltos, addonWarnings } from "../../../../src/features/downstream/cli/downstream-addons.ts";
import type { ClusterPlan } from "../../../../src/program/plan/plan.ts";
import { platformConfig } from "../../../support/platform.ts";
import { SiteRig } from "./site-rig.ts";

describe("Sveltos in downstream clusters", () => {
  let rig: SiteRig;
  beforeEach(() => {
    rig = new SiteRig();
  });
  afterEach(() => rig.git.remove());

  const labels = { "cert-manager": "true", "trust-manager": "true", capsule: "true" };
  const config = platformConfig({ clusters: { dev: { id: 2, workers: 1, labels } } });
  const states = ({ downstream }: ClusterPlan) =>
    addonsBySveltos(downstream ?? assert.fail(), JSON.stringify({ items: rig.api.all("clustersummaries") }));
  const inState = (plan: ClusterPlan, wanted: string) =>
    states(plan)
      .get("dev")
      ?.flatMap(({ name, state }) => (state === wanted ? [name] : []));

  it("delivers add-ons that share a namespace, and nothing to a management cluster with the same labels", async () => {
    const plan = await rig.up({ ...config, labels: { cni: "cilium", "cert-manager": "true" } });
    assert.deepEqual(inState(plan, "delivered"), []);
    await rig.pass(900);
    assert.deepEqual([inState(plan, "pending"), inState(plan, "failed")], [[], []]);
    assert.ok(rig.inside("dev").runs("Deployment.apps/capsule-system/capsule-proxy"));
    assert.deepEqual(
      rig.api.all("clustersummaries").filter(({ metadata }) => metadata.namespace === "mgmt"),
      [],
    );
  });

  it("reports a second owner of a namespace, and continues when it is deleted", async () => {
    const objects = SiteRig.plan(config).downstream?.platform ?? [];
    const plan = await rig.up(config);
    const profile =
      objects.findLast(({ metadata }) => metadata.name === "downstream-capsule-namespace") ?? assert.fail();
    rig.api.delete(profile.apiVersion, profile.kind, profile.metadata.name);
    rig.api.apply({ ...profile, metadata: { name: "other" } });
    await rig.pass(600);
    rig.api.apply(profile);
    await rig.pass(60);
    assert.deepEqual(addonWarnings(states(plan)).slice(0, 1), [
      "the add-on capsule failed in the downstream cluster dev: A conflict was detected while deploying resource Namespace:/capsule-system. The Sveltos profile currently deploying this resource is ClusterProfile other;",
    ]);
    assert.ok(!rig.inside("dev").runs("Deployment.apps/capsule-system/capsule-proxy"));
    const uid = () => rig.inside("dev").get("v1", "Namespace", "capsule-system")?.metadata.uid ?? assert.fail();
    const before = uid();
    rig.api.delete(profile.apiVersion, profile.kind, "other");
    await rig.pass(400);
    assert.deepEqual([inState(plan, "pending"), inState(plan, "failed"), uid()], [[], [], before]);
  });

  it("moves a cluster from the shared Cilium to its own profiles, and back", async () => {
    /** Returns the Cilium profiles of dev after all of its add-ons were delivered. */
    const deliver = async (addons: object) => {
      const clusters = { media: { id: 1, workers: 1, labels }, dev: { id: 2, workers: 1, labels, addons } };
      const plan = await rig.up(platformConfig({ clusters }));
      // The rig does not delete objects.
      const planned = plan.downstream?.platform.map(({ metadata }) => metadata.name) ?? [];
      for (const { apiVersion, kind, metadata } of rig.api.all("clusterprofiles"))
        if (!planned.includes(metadata.name)) rig.api.delete(apiVersion, kind, metadata.name);
      await rig.pass(900);
      assert.deepEqual([addonWarnings(states(plan)), inState(plan, "pending")], [[], []]);
      return rig.api.all("clustersummaries").flatMap(({ metadata }) => metadata.name.match(/.*cilium-capi-dev$/) ?? []);
    };
    assert.deepEqual(await deliver({}), ["downstream-cilium-capi-dev"]);
    assert.deepEqual(await deliver({ cilium: { values: { debug: { enabled: true } } } }), ["dev-cilium-capi-dev"]);
    assert.deepEqual(await deliver({}), ["downstream-cilium-capi-dev"]);
  });
});
