/**
 * Checks `PlatformService` of a downstream cluster against the definitions of Crossplane and provider-helm. No controller
 * runs: the lab's Go program evaluates the templates of Sveltos and of the composition. Needs etcd, kube-apiserver and kubectl.
 */
import assert from "node:assert/strict";
import { parseAllDocuments } from "yaml";
import { execute } from "../../lab/kubernetes/crossplane/functions.ts";
import type { Yaml } from "../../lab/talos/interface.ts";
import { plan } from "../unit/stacks/plan/downstream/tenant-plan.ts";
import { objectOf } from "./example.ts";
import { eventually, Servers } from "./servers.ts";
import { define } from "./support/controllers.ts";

const definitions = {
  "crossplane/crossplane/v2.3.4/cluster/crds/apiextensions.crossplane.io": [
    "compositeresourcedefinitions",
    "compositions",
  ],
  "crossplane/crossplane/v2.3.4/cluster/crds/pkg.crossplane.io": ["providers", "deploymentruntimeconfigs"],
  "crossplane-contrib/provider-helm/v1.4.0/package/crds/helm.m.crossplane.io": ["releases", "clusterproviderconfigs"],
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
    assert.deepEqual([release?.spec.forProvider, others], [{ ...spec, wait: false }, []]);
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
});
