/** The expected states and messages are those of Crossplane 2.3.4 and provider-helm 1.4.0. */
import assert from "node:assert/strict";
import { helmProvider } from "../../../../src/catalogue/crossplane-helm.ts";
import reloader from "../../../../src/catalogue/reloader.ts";
import { platformApiVersion as apiVersion } from "../../../../src/features/downstream/resources/crossplane/definition.ts";
import { ClusterApi } from "../../../../src/lab/kubernetes/api.ts";
import type { Yaml } from "../../../../src/lab/talos/interface.ts";
import {
  conditionOf,
  type ServiceState,
  serviceState,
  serviceStates,
  terminatingProblem,
} from "../../../support/service-states.ts";
import { planned, TenantRig } from "../../parts/kubernetes/tenant-rig.ts";

describe("PlatformService inside a downstream cluster of the lab", function () {
  this.timeout(120_000);
  let rig: TenantRig;
  let api: ClusterApi;
  const service = (): Yaml => api.get(apiVersion, "PlatformService", "store", "team");
  const release = (key = "chart"): Yaml => api.get("helm.m.crossplane.io/v1beta1", "Release", `store.${key}`, "team");
  const state = (): ServiceState => serviceState(service(), release());
  const workloadsIn = (namespace: string): number =>
    api.all("deployments").filter(({ metadata }) => metadata.namespace === namespace).length;

  async function request(spec: object, seconds = 30): Promise<void> {
    const metadata = { name: "store", namespace: "team" };
    api.apply({ apiVersion, kind: "PlatformService", metadata, spec: { ...service()?.spec, ...spec } });
    await rig.pass(seconds);
  }

  function requestChart(changes: object = {}, values: object = {}): Promise<void> {
    return request({ chart: { ...reloader.chart, ...changes }, namespace: "shop", values });
  }

  beforeEach(async () => {
    const labels = { crossplane: "true", "crossplane-helm": "true" };
    const plan = planned({ clusters: { dev: { id: 1, labels } } });
    const { cluster, steps } = plan.downstream.clusters[0] ?? assert.fail();
    rig = new TenantRig(plan);
    await rig.offer();
    rig.tenant("dev");
    rig.apply(cluster, ...steps.flat());
    await rig.pass(600);
    api = new ClusterApi(rig.world, rig.world.state.parts.kubernetes?.clusters["sol/dev"] ?? assert.fail());
    api.create({ apiVersion: "v1", kind: "Namespace", metadata: { name: "team" } });
  });

  it("installs a chart, changes it with one revision, and uninstalls it", async () => {
    await requestChart();
    assert.deepEqual([state(), workloadsIn("shop")], [serviceStates.installed, 1]);
    await requestChart({}, { fullnameOverride: "shop" });
    assert.deepEqual([state(), release().status.atProvider.revision], [serviceStates.installed, 2]);
    api.deleteObject(service());
    await rig.pass(30);
    assert.deepEqual([service(), release(), workloadsIn("shop")], [undefined, undefined, 0]);
    assert.ok(api.get("v1", "Namespace", "shop"));
  });

  it("reports a version that does not exist, and keeps an installed chart", async () => {
    await requestChart({ version: "0.0.9" });
    assert.deepEqual(state(), serviceStates.cannotInstall);
    assert.match(
      conditionOf(release(), "Synced").message,
      /^create failed: failed to install release: failed to pull chart: .*"0.0.9" not found/,
    );
    await requestChart();
    await requestChart({ version: "0.0.9" });
    assert.deepEqual([state(), workloadsIn("shop")], [serviceStates.cannotUpgrade, 1]);
    await requestChart();
    assert.deepEqual([state(), release().status.atProvider.revision], [serviceStates.installed, 1]);
  });

  it("installs an application after its operator, which outlives the service", async () => {
    await request({ application: "zitadel" }, 10);
    assert.equal(release(), undefined);
    const { namespace } = release("operator").spec.forProvider;
    await rig.pass(120);
    assert.deepEqual(state(), serviceStates.installed);
    api.deleteObject(service());
    await rig.pass(30);
    assert.deepEqual([release("operator"), workloadsIn("zitadel"), workloadsIn(namespace)], [undefined, 0, 1]);
  });

  it("blocks the deletion of the service's namespace until the release is only observed", async () => {
    await requestChart();
    api.delete("v1", "Namespace", "team");
    await rig.pass(60);
    assert.match(conditionOf(release(), "Synced").message, terminatingProblem);
    api.apply({ ...release(), spec: { ...release().spec, managementPolicies: ["Observe"] } });
    await rig.pass(30);
    assert.deepEqual([api.get("v1", "Namespace", "team"), workloadsIn("shop")], [undefined, 1]);
  });

  it("installs nothing without the provider's role", async () => {
    api.delete("rbac.authorization.k8s.io/v1", "ClusterRoleBinding", helmProvider);
    await requestChart();
    assert.match(conditionOf(release(), "Synced").message, /forbidden: User ".*:orrery-provider-helm"/);
    assert.equal(workloadsIn("shop"), 0);
  });
});
