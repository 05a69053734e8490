/**
 * Runs real Crossplane with the definitions and compositions of examples/platform. Cluster API only has its definitions,
 * and the test writes its status. Sveltos installs small charts for a PlatformService.
 * @needs etcd kube-apiserver kubectl kube-controller-manager helm crossplane provider-kubernetes
 * @needs function-go-templating function-auto-ready addon-controller socat namespaces charts
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { basename } from "node:path";
import { platformApiVersion as apiVersion } from "../../../components/downstream-clusters/crossplane/definition.ts";
import { settledMark } from "../../../components/downstream-clusters/crossplane/tenant-cluster.ts";
import { readStackFiles } from "../../../config/load.ts";
import { execute } from "../../../lab/kubernetes/crossplane/functions.ts";
import type { Yaml } from "../../../lab/talos/interface.ts";
import { parseDocuments } from "../../../machines/config/configuration-diff.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { clusterRemoval } from "../../../operations/downstream/delete-cluster.ts";
import { fieldManagers, releaseFields } from "../../../operations/downstream/field-managers.ts";
import {
  deleteDefinition,
  deleteTenant,
  setKeep,
  tenantType,
  waitUntilReleased,
} from "../../../operations/downstream/tenant-clusters.ts";
import { planCluster } from "../../../stacks/plan/plan.ts";
import { providerManifests } from "../../../tools/charts/api/definition-sources.ts";
import { applyAll, downstream, folder, named, objectOf, sol } from "./example.ts";
import { eventually, Servers } from "./servers.ts";
import { install, manifests } from "./support/controllers.ts";
import { Crossplane } from "./support/crossplane.ts";
import { serveAddons, startSveltos } from "./support/sveltos.ts";
import { connectCluster, get, setStatus, startControllerManager } from "./support/tenants.ts";

const wrappers = "objects.kubernetes.m.crossplane.io";

/** Returns the TenantCluster of a cluster of the example, and the objects that Orrery would apply instead. */
function plan(name: string, settings: object = {}): { tenant: KubernetesObject; objects: KubernetesObject[] } {
  const files = readStackFiles(folder);
  Object.assign(
    files.clusters.sol?.downstream?.clusters?.[name] ?? assert.fail(),
    { writeAs: "tenant-cluster" },
    settings,
  );
  const { tenant = assert.fail(), cluster, steps } = named(planCluster("sol", files).downstream?.clusters, name);
  return { tenant, objects: [cluster, ...steps.flat()] };
}

describe("Crossplane", () => {
  const [servers, target] = [new Servers(), new Servers()];
  const crossplane = new Crossplane(servers);
  const [media, dev] = [plan("media"), plan("dev")];
  const kubeconfig = () => readFileSync(String(servers.env.KUBECONFIG), "utf8");
  const settled = (name: string) => get(servers, `tenantcluster ${name} -n ${name}`).status.settled;
  const clusterId = (name: string) => get(servers, `cluster ${name} -n ${name}`).metadata.uid;

  /** Waits until the provider has applied exactly these objects. */
  function applies({ tenant, objects }: typeof media): Promise<void> {
    return eventually(() => {
      const items: Yaml[] = get(servers, `${wrappers} -n ${tenant.metadata.namespace}`).items;
      const wanted = new Set(JSON.parse(JSON.stringify(objects)));
      assert.deepEqual(new Set(items.map(({ spec }) => spec.forProvider.manifest)), wanted);
      for (const { metadata, status } of items) {
        const synced = status.conditions.find(({ type }: Yaml) => type === "Synced");
        assert.deepEqual([synced.status, synced.observedGeneration], ["True", metadata.generation], synced.message);
      }
    });
  }

  /** The provider polls every 30 seconds, and Crossplane every minute after many events. */
  async function settles(tenant: KubernetesObject): Promise<void> {
    const { name } = tenant.metadata;
    const condition = `jsonpath={.status.settled}=${settledMark(tenant)}`;
    await eventually(() => servers.kubectl(`wait tenantcluster ${name} -n ${name} --for ${condition} --timeout 2s`));
  }

  /** Writes the status of machines that match their specification. */
  function machinesAreReady(name: string): void {
    for (const { kind, metadata, spec } of get(servers, `taloscontrolplanes,machinedeployments -n ${name}`).items) {
      const details = { reason: "Done", message: "done", lastTransitionTime: metadata.creationTimestamp };
      const states = Object.entries({ Resized: "True", Available: "True", RollingOut: "False" });
      setStatus(servers, `${kind} ${metadata.name} -n ${name}`, {
        observedGeneration: metadata.generation,
        version: spec.version,
        readyReplicas: spec.replicas,
        conditions: states.map(([type, status]) => ({ type, status, ...details })),
      });
    }
  }

  function service(name: string, namespace: string, spec: object): KubernetesObject {
    return { apiVersion, kind: "PlatformService", metadata: { name, namespace }, spec };
  }

  before(async () => {
    await servers.startKubernetes();
    startControllerManager(servers);
    const kinds = new Set(["Machine", ...media.objects.map(({ kind }) => kind)]);
    for (const url of named(sol.addons, "cluster-api-operator").objects.flatMap(providerManifests)) {
      const definitions = (await manifests(basename(url), url))
        .filter(({ spec }) => kinds.has((spec as Yaml)?.names?.kind))
        .map((each) => ({ ...each, spec: { ...(each.spec as object), conversion: { strategy: "None" } } }));
      if (definitions.length > 0) install(servers, definitions, "default");
    }
    await startSveltos(servers, named(sol.addons, "sveltos"));
    await crossplane.start(named(sol.addons, "crossplane"));
    servers.apply(...downstream.interfaces);
    await eventually(() => servers.kubectl("wait --for condition=Established --timeout 0 xrd --all"));
  });
  after(() => Promise.all([crossplane, servers, target].map((each) => each.stop())));

  it("creates the same objects for a TenantCluster as the stack file, and reports when they are ready", async () => {
    applyAll(servers, [media.tenant]);
    await applies(media);
    assert.equal(settled("media"), undefined);
    machinesAreReady("media");
    await settles(media.tenant);
  });

  it("waits for new machines after a change, and keeps the templates of the old ones", async () => {
    const larger = plan("media", { cores: 8, workers: 5 });
    servers.apply(larger.tenant);
    await applies(larger);
    assert.equal(settled("media"), undefined);
    machinesAreReady("media");
    await settles(larger.tenant);
    assert.equal(get(servers, "proxmoxmachinetemplates -n media").items.length, 4);
  });

  it("takes over a cluster from Pulumi and returns it, with the autoscaler's number of workers", async () => {
    const { pulumi, crossplane: provider } = fieldManagers;
    const list = JSON.stringify({ apiVersion: "v1", kind: "List", items: dev.objects });
    const up = () =>
      servers.run(["kubectl", "apply", "--server-side", `--field-manager=${pulumi}`, "-f", "-"], {}, list);
    const state = () => servers.kubectl("get clusters,machinedeployments -n dev -o jsonpath={..uid}{..spec}{..labels}");
    const owners = () => servers.kubectl("get cluster dev -n dev -o jsonpath={..manager}");
    servers.kubectl("create namespace dev");
    up();
    servers.kubectl('patch machinedeployment dev-workers -n dev --type merge -p {"spec":{"replicas":3}}');
    const before = state();
    servers.apply(dev.tenant);
    await applies(dev);
    await releaseFields("dev", { from: pulumi, to: provider }, kubeconfig());
    assert.equal(owners(), `${provider}cluster-dev`);
    await setKeep("dev", true, kubeconfig());
    // The manual tells tenants to wait like this.
    servers.kubectl("wait tenantcluster dev -n dev --for condition=Synced --timeout 5m");
    assert.deepEqual(get(servers, `${wrappers} cluster-dev -n dev`).spec.managementPolicies, ["Observe"]);
    await waitUntilReleased("dev", kubeconfig());
    up();
    await deleteTenant("dev", kubeconfig());
    await releaseFields("dev", { from: provider, to: pulumi }, kubeconfig());
    assert.equal(owners(), pulumi);
    assert.equal(state(), before);
  });

  it("leaves a cluster alone if a TenantCluster in another namespace has its name", async () => {
    const before = clusterId("dev");
    applyAll(servers, [{ ...dev.tenant, metadata: { name: "dev", namespace: "lab" } }]);
    await eventually(() =>
      assert.match(JSON.stringify(get(servers, "tenantcluster dev -n lab").status), /name of its namespace, lab/),
    );
    servers.kubectl("delete tenantcluster dev -n lab --cascade=foreground");
    assert.equal(clusterId("dev"), before);
  });

  it("fills in defaults, and refuses invalid requests", async () => {
    const ask = (spec: object) => servers.apply({ ...dev.tenant, metadata: { name: "lab", namespace: "lab" }, spec });
    ask({ id: 5 });
    await eventually(() => assert.equal(get(servers, "machinedeployments -n lab").items[0].spec.replicas, 2));
    assert.throws(() => ask({ id: 6 }), /cannot change while the cluster exists/);
    assert.throws(() => ask({ id: 5, workers: { count: 2, max: 3 } }), /set count, or min and max/);
    assert.throws(() => servers.apply(service("empty", "lab", {})), /set application or chart/);
    const chart = { repository: "https://charts.example.net", name: "shop", version: "1.0.0" };
    assert.throws(() => servers.apply(service("shop", "lab", { chart })), /a chart needs a namespace/);
  });

  // The cluster is not ready, so Sveltos downloads no chart.
  it("creates the same profiles for each application as the lab", async () => {
    const definition = objectOf(
      downstream.interfaces,
      "CompositeResourceDefinition",
      "platformservices.platform.orrery",
    );
    const { properties } = (definition.spec as Yaml).versions[0].schema.openAPIV3Schema.properties.spec;
    servers.apply(
      ...properties.application.enum.map((application: string) => service(application, "lab", { application })),
    );
    await eventually(() => servers.kubectl("wait --for condition=Ready --timeout 0 platformservices --all -n lab"));
    const [{ input }] = (objectOf(downstream.interfaces, "Composition", "platformservices").spec as Yaml).pipeline;
    for (const resource of get(servers, "platformservices -n lab").items) {
      const text = execute(input.inline.template, input.options, { observed: { composite: { resource } } });
      for (const { metadata, spec } of parseDocuments(text) as Yaml[]) {
        assert.partialDeepStrictEqual(get(servers, `profile ${metadata.name} -n lab`).spec, spec);
      }
    }
  });

  // One API server stands for both clusters. Each repository's chart contains another definition.
  it("installs services with the same name from the repository of each tenant, and uninstalls them", async () => {
    await target.startKubernetes();
    const addon = named(sol.addons, "reloader");
    for (const [name, host] of Object.entries({ media: servers, dev: target })) {
      connectCluster(servers, name, target);
      const objects = [{ apiVersion: `${name}.example.net/v1`, kind: "Mark", metadata: { name } }];
      const [repository] = Object.values(await serveAddons(host, [{ ...addon, objects }]));
      const values = { cluster: "{{ .Cluster.metadata.name }}", bytes: 10_000_000 };
      servers.apply(service("shop", name, { chart: { ...addon.chart, repository }, namespace: name, values }));
      await eventually(() => get(target, `crd marks.${name}.example.net`));
      const { data } = await eventually(() => get(target, `configmap shop-values -n ${name}`));
      assert.deepEqual(JSON.parse(data.values), { ...values, cluster: name });
    }
    servers.kubectl("delete platformservice shop -n dev");
    await eventually(() => assert.equal(target.kubectl("get crd -o jsonpath={..spec.group}"), "media.example.net"));
  });

  it("deletes only the Cluster with a TenantCluster, and waits for Cluster API", async () => {
    await assert.rejects(deleteDefinition(tenantType, kubeconfig()), /lab\/lab, media\/media would also be deleted/);
    const hold = (finalizers: string[]) =>
      servers.kubectl(`patch cluster media -n media --type merge -p ${JSON.stringify({ metadata: { finalizers } })}`);
    hold(["cluster.cluster.x-k8s.io"]);
    const options = { name: "media", type: tenantType, timeoutSeconds: 200, report: () => {} };
    const deletion = clusterRemoval(kubeconfig(), "media").deleteCluster(options);
    await eventually(() => {
      assert.ok(get(servers, "cluster media -n media").metadata.deletionTimestamp);
      assert.equal(get(servers, `${wrappers} -n media`).items.length, 1);
    });
    assert.equal(get(servers, "tenantclusters,proxmoxclusters,machinedeployments -n media").items.length, 3);
    hold([]);
    await deletion;
    assert.equal(servers.kubectl(`get tenantclusters,clusters,${wrappers} -n media -o name`), "");
  });
});
