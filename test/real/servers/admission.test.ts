/**
 * Applies the charts and objects of add-ons to a real Kubernetes API, which checks them against their definitions, their
 * CEL rules and their Pod Security level. No controller runs.
 * Zitadel's chart makes Helm download schemas.
 * @needs etcd kube-apiserver kubectl helm charts
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseAllDocuments } from "yaml";
import { manifestsUrl } from "../../../catalogue/charts/archive.ts";
import type { Yaml } from "../../../lab/talos/interface.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { addonsWith, applyAll, folder, managementObjects, named, objectOf, replaced, sol } from "./example.ts";
import { Servers } from "./servers.ts";
import { define, install, render } from "./support/controllers.ts";
import { assertAdmitted } from "./support/workloads.ts";

const addons = addonsWith({
  "cert-manager": { settings: { vault: { url: "https://bao.k8s.example.net:8200" } } },
  "argocd-agent-principal": true,
  "argocd-agent": { settings: { principal: "argocd-agent.luna.example.net" } },
  "snapshot-controller": true,
  volsync: true,
});
const names = [
  "argocd",
  "argocd-agent",
  "argocd-agent-principal",
  "cloudnative-pg",
  "envoy-gateway",
  "volsync",
  "zitadel",
];

/** Leaves out a chart's copy of the Gateway API, as Helm does for definitions that already exist. */
function withoutGatewayApi(objects: readonly KubernetesObject[]): KubernetesObject[] {
  return objects.filter(({ metadata }) => !metadata.name.endsWith(".gateway.networking.k8s.io"));
}

describe("charts and objects of add-ons, on a Kubernetes API", () => {
  const servers = new Servers();
  const charts = new Map<string, KubernetesObject[]>();
  const chartOf = (name: string): KubernetesObject[] => charts.get(name) ?? assert.fail(name);

  before(async () => {
    await servers.startKubernetes([`--service-cluster-ip-range=${sol.facts.addresses.serviceSubnets.join()}`]);
    await define(servers, String(manifestsUrl(named(addons, "gateway-api").chart ?? assert.fail())));
    const { version } = named(addons, "cert-manager");
    await define(
      servers,
      `https://github.com/cert-manager/cert-manager/releases/download/${version}/cert-manager.crds.yaml`,
    );
    for (const addon of names.map((name) => named(addons, name))) {
      const { name, podSecurity } = addon.namespace;
      const objects = withoutGatewayApi(await render(servers, addon, ["--skip-tests"]));
      install(servers, objects, name);
      if (podSecurity) servers.kubectl(`label namespace ${name} pod-security.kubernetes.io/enforce=${podSecurity}`);
      servers.apply({ apiVersion: "v1", kind: "ServiceAccount", metadata: { name: "default", namespace: name } });
      charts.set(
        addon.name,
        objects.filter(({ kind }) => kind !== "CustomResourceDefinition"),
      );
    }
  });
  after(() => servers.stop());

  for (const name of names) {
    it(`admits the objects and pods of ${name}`, () => {
      const { objectsBefore, objects, namespace } = named(addons, name);
      assertAdmitted(servers, [...objectsBefore, ...chartOf(name), ...objects], namespace.name);
    });
  }

  it("admits a user's own objects for VolSync", () => {
    const text = readFileSync(join(folder, "../../test/lab/long/home-recovery/volume.yaml"), "utf8");
    servers.kubectl("create namespace photos");
    assertAdmitted(
      servers,
      parseAllDocuments(text).map((each) => each.toJS()),
      "photos",
    );
  });

  it("refuses unknown fields, violations of CEL rules, and pods with too many privileges", () => {
    const { objects, namespace } = named(addons, "envoy-gateway");
    const changed = (texts: Record<string, string>) => () =>
      assertAdmitted(servers, replaced([...chartOf("envoy-gateway"), ...objects], texts), namespace.name);
    assert.throws(changed({ envoyPDB: "budget" }), /field not declared in schema/);
    assert.throws(changed({ Terminate: "Passthrough" }), /tls mode must be Terminate/);
    assert.throws(changed({ RuntimeDefault: "Unconfined" }), /violates PodSecurity/);
  });

  it("admits all routes and policies of the gateway", () => {
    const all = [...addons.flatMap(({ objects }) => objects), ...managementObjects];
    const ofGateway = all.filter(({ apiVersion }) => apiVersion.startsWith("gateway."));
    assert.ok(ofGateway.some(({ kind }) => kind === "SecurityPolicy"));
    applyAll(servers, ofGateway);
  });

  it("selects the pods of the principal and the agent by the labels of their charts", () => {
    const selects = (selector: object, name: string): void => {
      const { labels } = (objectOf(chartOf(name), "Deployment", name).spec as Yaml).template.metadata;
      assert.deepEqual({ ...labels, ...selector }, labels);
    };
    const principal = "argocd-agent-principal";
    const service = objectOf(named(addons, principal).objects, "Service", `${principal}-outside`).spec as Yaml;
    selects(service.selector, principal);
    const redis = objectOf(named(addons, "argocd").objects, "NetworkPolicy", "argocd-redis-for-agents").spec as Yaml;
    for (const name of [principal, "argocd-agent"]) selects(redis.ingress[0].from[0].podSelector.matchLabels, name);
  });

  it("lets Argo CD's server read and change the applications in the namespaces of agents", () => {
    for (const verb of ["list", "watch", "update", "delete"]) {
      const account = "system:serviceaccount:argocd:argocd-server";
      assert.equal(servers.kubectl(`auth can-i ${verb} applications.argoproj.io -A --as ${account}`), "yes");
    }
  });

  it("gives Zitadel no credential that expires", () => {
    const { data } = objectOf(chartOf("zitadel"), "ConfigMap", "zitadel-config-yaml");
    assert.deepEqual(JSON.stringify(data).match(/(?<=ExpirationDate\D+)\d+/g), ["9999", "9999", "9999"]);
  });
});
