/**
 * Runs provider-helm with the account, the configuration and the releases of `PlatformService` in a downstream cluster.
 * Crossplane only has its definitions: the lab's Go program evaluates the templates of Sveltos and of the composition.
 * @needs etcd kube-apiserver kubectl helm provider-helm socat namespaces charts
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { parseAllDocuments } from "yaml";
import { execute } from "../../../lab/kubernetes/crossplane/functions.ts";
import type { Yaml } from "../../../lab/talos/interface.ts";
import { plan } from "../../unit/stacks/plan/downstream/tenant-plan.ts";
import { applyAll, objectOf } from "./example.ts";
import { eventually, Servers } from "./servers.ts";
import { define } from "./support/controllers.ts";
import { Pod } from "./support/pod.ts";
import { PodNetwork } from "./support/private-network.ts";
import {
  type ChartRepository,
  operatorTemplate,
  serveCharts,
  shopTemplate,
  zitadelTemplate,
} from "./support/service-charts.ts";
import { sourceOf } from "./support/sources.ts";
import { get } from "./support/tenants.ts";

const definitions = {
  "crossplane/crossplane/v2.3.4/cluster/crds/apiextensions.crossplane.io": [
    "compositeresourcedefinitions",
    "compositions",
  ],
  "crossplane/crossplane/v2.3.4/cluster/crds/pkg.crossplane.io": ["providers", "deploymentruntimeconfigs"],
};

function rendered(template: string, data: object): Yaml[] {
  return parseAllDocuments(execute(template, ["missingkey=error"], data)).map((document) => document.toJS());
}

describe("PlatformService inside a downstream cluster", () => {
  const servers = new Servers();
  const chart = { repository: "https://charts.example.net", name: "shop", version: "1.10" };
  const operatorIs = (state: string): object => ({ operator: { resource: { status: { atProvider: { state } } } } });
  let template = "";
  let applications: string[] = [];

  /** Applies a service and its releases, and returns the releases. */
  function releases(name: string, spec: object, resources?: object): Yaml[] {
    const service = { apiVersion: "platform.orrery/v1alpha1", kind: "PlatformService", metadata: { name }, spec };
    const apply = ["kubectl", "apply", "--server-side", "--validate=false", "-o", "json", "-f", "-"];
    const resource = JSON.parse(servers.run(apply, {}, JSON.stringify(service)));
    const objects = rendered(template, { observed: { composite: { resource }, resources } });
    servers.apply(...objects);
    return objects;
  }

  before(async () => {
    await servers.startKubernetes();
    for (const [path, plurals] of Object.entries(definitions)) {
      for (const plural of plurals) await define(servers, `https://raw.githubusercontent.com/${path}_${plural}.yaml`);
    }
    const source = await sourceOf(servers, "crossplane-contrib/provider-helm", "v1.4.0");
    servers.run(["kubectl", "create", "--validate=false", "-f", join(source, "package/crds")]);
    await eventually(() => servers.kubectl("get clusterproviderconfigs"));
    const { platform } = plan({ domain: "example.net" });
    const data = objectOf(platform, "ConfigMap", "downstream-crossplane-helm-objects").data as Yaml;
    const objects = rendered(data["objects.yaml"], { Cluster: { metadata: { name: "lab" }, spec: {} } });
    servers.apply(...objects);
    const ofKind = (kind: string): Yaml => objects.find((each) => each.kind === kind) ?? assert.fail(kind);
    template = ofKind("Composition").spec.pipeline[0].input.inline.template;
    const { metadata, spec } = ofKind("CompositeResourceDefinition");
    const [{ name, schema }] = spec.versions;
    applications = schema.openAPIV3Schema.properties.spec.properties.application.enum;
    const versions = [{ name, schema, served: true, storage: true }];
    servers.apply({
      apiVersion: "apiextensions.k8s.io/v1",
      kind: "CustomResourceDefinition",
      metadata,
      spec: { ...spec, versions },
    });
    await eventually(() => servers.kubectl("get platformservices"));
  });
  after(() => servers.stop());

  it("becomes a release with the same chart and values, which cannot move", () => {
    const spec = { chart, namespace: "no", values: { text: "{{ .Release.Name }}\n---\n", size: 10_000_000 } };
    const [release, ...others] = releases("shop", spec);
    assert.deepEqual([release?.spec.forProvider, others], [{ ...spec, wait: false, ssaForceConflicts: true }, []]);
    assert.equal(release?.metadata.annotations["crossplane.io/external-name"], "shop");
    releases("shop", { ...spec, values: {} });
    assert.throws(() => releases("shop", { ...spec, namespace: "other" }), /namespace cannot change/);
  });

  it("has valid releases for every application", () => {
    assert.ok(applications.includes("prometheus"));
    for (const application of applications) {
      assert.doesNotMatch(JSON.stringify(releases(application, { application }, operatorIs("deployed"))), /stand-in/);
    }
  });

  it("waits for an operator once, and never changes or deletes it", () => {
    const zitadel = (resources?: object): Yaml[] => releases("auth", { application: "zitadel" }, resources);
    assert.deepEqual(
      zitadel().map(({ spec }) => spec.managementPolicies),
      [["Observe", "Create"]],
    );
    const text = JSON.stringify(zitadel(operatorIs("deployed"))[1]);
    for (const part of ["auth.lab.example.net", "{{ randAlphaNum"]) assert.ok(text.includes(part), part);
    assert.equal(zitadel({ ...operatorIs("failed"), chart: {} }).length, 2);
  });

  it("keeps the provider's long interval for a failed release and for a range of versions", () => {
    const interval = (state: string, version: string): string | undefined => {
      const observed = { chart: { resource: { status: { atProvider: { state, version } } } } };
      return releases("shop", { chart, namespace: "no" }, observed)[0]?.metadata.annotations[
        "crossplane.io/poll-interval"
      ];
    };
    assert.equal(interval("deployed", chart.version), "30s");
    assert.equal(interval("failed", chart.version), undefined);
    assert.equal(interval("deployed", `${chart.version}.3`), undefined);
  });

  describe("with provider-helm", () => {
    const type = "releases.helm.m.crossplane.io";
    let network: PodNetwork;
    let repository: ChartRepository;

    /** Composes the service with the current status of its release, as Crossplane does after each change of either. */
    function shop(version: string, values: object): void {
      const [resource] = get(servers, type).items;
      const spec = { chart: { ...chart, repository: repository.address, version }, namespace: "shop", values };
      releases("store", spec, resource && { chart: { resource } });
    }

    function ready(name: string, compose?: () => void): Promise<Yaml> {
      return eventually(() => {
        compose?.();
        const release = get(servers, `${type} ${name}`);
        const isReady = release.status.conditions.some(({ reason }: Yaml) => reason === "Available");
        assert.ok(isReady, JSON.stringify(release.status));
        return release;
      });
    }

    async function deploy(version: string, values: object): Promise<void> {
      shop(version, values);
      await eventually(() =>
        assert.deepEqual(get(servers, "configmap shop -n shop").data, { version, values: JSON.stringify(values) }),
      );
      await ready("store.chart", () => shop(version, values));
    }

    before(async () => {
      servers.kubectl(`delete ${type} --all`);
      repository = await serveCharts(servers);
      for (const version of ["1.0.0", "1.1.0"]) repository.publish({ name: "shop", version }, shopTemplate);
      // Crossplane's package manager would create the account and the Deployment.
      const [{ spec: runtime }] = get(servers, "deploymentruntimeconfigs").items;
      const metadata = { ...runtime.serviceAccountTemplate.metadata, namespace: "crossplane-system" };
      applyAll(servers, [{ apiVersion: "v1", kind: "ServiceAccount", metadata }]);
      const program = "provider-helm";
      const spec = { serviceAccountName: metadata.name, containers: [{ name: program, image: program }] };
      const deployment = { apiVersion: "apps/v1", kind: "Deployment", metadata, spec: { template: { spec } } };
      network = await PodNetwork.of(servers, Number(new URL(repository.address).port));
      new Pod(network, deployment, { name: program, address: "127.0.0.1", program }).start();
    });
    after(() => network?.stop());

    it("installs a chart in a new namespace, upgrades it, and removes values", async () => {
      const values = { size: 10_000_000, text: "{{ .Release.Name }}" };
      await deploy("1.0.0", values);
      await deploy("1.1.0", {});
    });

    it("recovers from a failed upgrade when the values are corrected", async () => {
      shop("1.1.0", { key: "not a key" });
      await eventually(() => assert.ok(get(servers, `${type} store.chart`).status.failed));
      await deploy("1.1.0", { size: 1 });
    });

    it("upgrades an object that was edited by hand", async () => {
      servers.kubectl('patch configmap shop -n shop -p {"data":{"version":"edited"}}');
      await deploy("1.1.0", { size: 2 });
    });

    it("installs Zitadel after its operator, and keeps the operator and the keys when it is deleted", async () => {
      template = template.replaceAll(/"repository":"(https|oci):[^"]+"/g, `"repository":"${repository.address}"`);
      const zitadel = { application: "zitadel" };
      const [operator] = releases("auth", zitadel);
      repository.publish(operator?.spec.forProvider.chart, operatorTemplate);
      const observed = { operator: { resource: await ready("auth.operator") } };
      const [, release] = releases("auth", zitadel, observed);
      repository.publish(release?.spec.forProvider.chart, zitadelTemplate);
      await ready("auth.chart");
      const kept = (): Yaml[] => get(servers, "secrets,clusters -n zitadel -l owner!=helm").items;
      const first = kept();
      assert.deepEqual(
        first.map(({ kind }) => kind),
        ["Secret", "Secret", "Cluster"],
      );

      releases("auth", { ...zitadel, values: { replicaCount: 2 } }, observed);
      await eventually(() => assert.equal(get(servers, `${type} auth.chart`).status.atProvider.revision, 2));
      servers.kubectl(`delete ${type} --all`);
      assert.equal(servers.run(["helm", "list", "--all-namespaces", "--short"]), "cloudnative-pg");
      assert.deepEqual(kept(), first);
    });
  });
});
