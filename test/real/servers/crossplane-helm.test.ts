/**
 * Runs Crossplane and provider-helm as in the cluster dev of examples/harvester, each with its own service account.
 * The test applies the objects in place of Sveltos, and all charts are small ones from a local repository.
 * @needs etcd kube-apiserver kubectl kube-controller-manager helm crossplane provider-kubernetes provider-helm
 * @needs function-go-templating function-auto-ready socat namespaces charts
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { helmProvider } from "../../../catalogue/addons/crossplane-helm.ts";
import { platformApiVersion as apiVersion } from "../../../components/downstream-clusters/crossplane/definition.ts";
import { readStackFiles } from "../../../config/load.ts";
import { execute } from "../../../lab/kubernetes/crossplane/functions.ts";
import type { Yaml } from "../../../lab/talos/interface.ts";
import { parseDocuments } from "../../../machines/config/configuration-diff.ts";
import { planCluster } from "../../../stacks/plan/plan.ts";
import {
  conditionOf,
  type ServiceState,
  serviceState,
  serviceStates,
  terminatingProblem,
} from "../../support/service-states.ts";
import { applyAll, named, objectOf } from "./example.ts";
import { eventually, Servers } from "./servers.ts";
import { Crossplane } from "./support/crossplane.ts";
import {
  type ChartRepository,
  operatorTemplate,
  serveCharts,
  shopTemplate,
  zitadelTemplate,
} from "./support/service-charts.ts";
import { get, startControllerManager } from "./support/tenants.ts";

const releases = "releases.helm.m.crossplane.io";

describe("Crossplane with provider-helm", () => {
  const servers = new Servers();
  const crossplane = new Crossplane(servers);
  const site = readStackFiles(join(import.meta.dirname, "../../../examples/harvester"));
  const { addons, downstream = assert.fail() } = planCluster("platform", site);
  const installed = (): string => servers.run(["helm", "list", "--all-namespaces", "--short"]);
  const service = (name: string): Yaml => get(servers, `platformservice ${name} -n team`);
  const release = (name: string): Yaml => get(servers, `${releases} ${name} -n team`);
  let repository: ChartRepository;

  /** Returns the documents that Sveltos builds from a ConfigMap. */
  function delivered(name: string): Yaml[] {
    const [template = ""] = Object.values<string>(objectOf(downstream.platform, "ConfigMap", name).data as Yaml);
    const text = execute(template, ["missingkey=error"], { Cluster: named(downstream.clusters, "dev").cluster });
    return parseDocuments(text);
  }

  /** Applies a service, and waits until Crossplane has read it. After many events, it only does so once a minute. */
  async function request(name: string, spec: object): Promise<void> {
    applyAll(servers, [{ apiVersion, kind: "PlatformService", metadata: { name, namespace: "team" }, spec }]);
    await eventually(() => {
      const object = service(name);
      const { status, observedGeneration, message } = conditionOf(object, "Synced");
      assert.deepEqual([status, observedGeneration], ["True", object.metadata.generation], message);
    });
  }

  function requestShop(version: string, values?: object): Promise<void> {
    return request("store", {
      chart: { repository: repository.address, name: "shop", version },
      namespace: "shop",
      values,
    });
  }

  async function reaches(state: ServiceState, name = "store"): Promise<void> {
    for (const part of ["helm", "release", "service"] as const) {
      await eventually(() => {
        const objects = [service(name), release(`${name}.chart`)] as const;
        assert.deepEqual(
          serviceState(...objects)[part],
          state[part],
          JSON.stringify(objects.map(({ status }) => status)),
        );
      });
    }
  }

  async function deploy(version: string, values?: object): Promise<void> {
    await requestShop(version, values);
    const data = { version, values: JSON.stringify(values ?? {}) };
    await eventually(() => assert.deepEqual(get(servers, "configmap shop -n shop").data, data));
    await reaches(serviceStates.installed);
  }

  before(async () => {
    await servers.startKubernetes();
    startControllerManager(servers);
    repository = await serveCharts(servers);
    for (const version of ["1.0.0", "1.1.0"]) repository.publish({ name: "shop", version }, shopTemplate);
    const [values] = delivered("downstream-crossplane-values");
    const addon = { ...named(addons, "crossplane"), values, objects: delivered("downstream-crossplane-objects") };
    await crossplane.start(addon, delivered("downstream-crossplane-helm-objects"));
  });
  after(() => Promise.all([crossplane.stop(), servers.stop()]));

  it("installs the provider, and then accepts its configuration", async () => {
    const objects = delivered("downstream-crossplane-helm-objects");
    const { inline } = (objectOf(objects, "Composition", "platformservices").spec as Yaml).pipeline[0].input;
    inline.template = inline.template.replaceAll(/(?<="repository":")(https|oci):[^"]+/g, repository.address);
    assert.doesNotMatch(inline.template, /repository\W+(https|oci):/);
    // Sveltos retries the last object until the provider has defined its kind.
    servers.apply(...objects.slice(0, -1));
    await crossplane.runProvider(helmProvider, Number(new URL(repository.address).port));
    await eventually(() => servers.apply(...objects));
    await eventually(() => servers.kubectl("get platformservices"));
  });

  it("reports a chart that does not exist", async () => {
    await requestShop("0.9.0");
    await reaches(serviceStates.cannotInstall);
    assert.match(
      conditionOf(release("store.chart"), "Synced").message,
      /^create failed: failed to install release: failed to pull chart: .*"0.9.0" not found/,
    );
  });

  it("installs a chart, upgrades it and removes its values, with one revision for each change", async () => {
    await deploy("1.0.0", { size: 10_000_000, text: "{{ .Release.Name }}" });
    await deploy("1.1.0");
    assert.equal(release("store.chart").status.atProvider.revision, 2);
  });

  it("keeps the installed chart if the next version does not exist", async () => {
    await requestShop("1.2.0");
    await reaches(serviceStates.cannotUpgrade);
    assert.match(
      conditionOf(release("store.chart"), "Synced").message,
      /^update failed: failed to upgrade release: failed to pull chart: .*"1.2.0" not found/,
    );
    await deploy("1.1.0");
    assert.equal(release("store.chart").status.atProvider.revision, 2);
  });

  it("is not ready after a failed upgrade, until the values are corrected", async () => {
    await requestShop("1.1.0", { key: "not a key" });
    await eventually(() => assert.ok(release("store.chart").status.failed));
    await eventually(() => {
      assert.equal(conditionOf(service("store"), "Ready").message, "Unready resources: chart");
    });
    assert.match(servers.kubectl(`describe ${releases} -n team`), /Invalid value: "not a key"/);
    await deploy("1.1.0", { size: 1 });
  });

  // Argo CD deletes in the foreground.
  for (const what of ["platformservice store", "platformservice store --cascade=foreground"]) {
    it(`uninstalls the chart after \`kubectl delete ${what}\`, and keeps the chart's namespace`, async () => {
      await deploy("1.1.0", { size: 1 });
      servers.kubectl(`delete ${what} -n team`);
      await eventually(() => assert.deepEqual(get(servers, `${releases} -n team`).items, []));
      assert.equal(installed(), "");
      assert.throws(() => get(servers, "configmap shop -n shop"), /configmaps "shop" not found/);
    });
  }

  it("installs an application after its operator, which outlives the service", async () => {
    await request("auth", { application: "zitadel" });
    const operator = await eventually(() => release("auth.operator"));
    assert.throws(() => release("auth.chart"), /not found/);
    repository.publish(operator.spec.forProvider.chart, operatorTemplate);
    repository.publish((await eventually(() => release("auth.chart"))).spec.forProvider.chart, zitadelTemplate);
    await reaches(serviceStates.installed, "auth");
    assert.match(servers.run(["helm", "get", "values", "auth", "-n", "zitadel"]), /auth\.dev\.k8s\.example\.net/);
    servers.kubectl("delete platformservice auth -n team --cascade=foreground");
    assert.equal(installed(), "cloudnative-pg");
    assert.equal(get(servers, "clusters -n zitadel").items.length, 1);
  });

  it("blocks the deletion of the service's namespace until the step of docs/downstream-clusters.md, and keeps the chart", async () => {
    await deploy("1.1.0");
    // Kubernetes deletes the content of a namespace in any order. The provider needs this object to uninstall a chart.
    servers.kubectl("delete providerconfigusages.helm.m.crossplane.io --all -n team");
    servers.kubectl("delete namespace team --wait=false");
    await eventually(() => assert.match(conditionOf(release("store.chart"), "Synced").message, terminatingProblem));
    servers.kubectl(
      `patch ${releases} store.chart -n team --type merge -p {"spec":{"managementPolicies":["Observe"]}}`,
    );
    await eventually(() => assert.equal(servers.kubectl("get namespace team --ignore-not-found"), ""));
    assert.match(installed(), /^store$/m);
  });
});
