/**
 * The Cluster API operator, with the roles and webhooks of its chart, installs all providers. Kubernetes creates their
 * pods under Pod Security, but no kubelet runs them. The operator has no network, and finds the releases in its cache.
 * @needs etcd kube-apiserver kubectl kube-controller-manager helm cluster-api-operator namespaces charts
 */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { readFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { download } from "../../../machines/tools/download.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { unmetByProvider } from "../../../operations/addons/provider-wait.ts";
import { releasePath } from "../../../tools/charts/api/api-sources.ts";
import { providerManifests } from "../../../tools/charts/api/definition-sources.ts";
import { planned } from "../../unit/catalogue/addons/planned.ts";
import type { Open } from "../proxmox/support/client.ts";
import { named, objectOf, sol } from "./example.ts";
import { eventually, type Servers } from "./servers.ts";
import { withWebhooksAt } from "./support/cluster-api-providers.ts";
import { accountKubeconfig, define, install, localSource, render } from "./support/controllers.ts";
import { PrivateServers, privateNetwork } from "./support/private-network.ts";

const settings = { infrastructure: ["proxmox", "harvester", "tinkerbell"] };
const addon = planned("sol", "cluster-api-operator", { settings }, { "cert-manager": true });
const namespace = addon.namespace.name;
const harvester = objectOf(addon.objects, "InfrastructureProvider", "harvester");
const usualCore = objectOf(addon.objects, "CoreProvider", "cluster-api");
const [oldCore, core] = ["v1.12.10", "v1.14.2"].map(
  (version): KubernetesObject =>
    JSON.parse(JSON.stringify(usualCore).replaceAll((usualCore.spec as Open).version, version)),
);
const others = [oldCore, ...addon.objects.filter((provider) => provider !== harvester && provider !== usualCore)];

describe("the Cluster API operator", function () {
  this.bail(true);
  let network: ChildProcess;
  let servers: Servers;
  const list = (what: string): Open[] => JSON.parse(servers.kubectl(`get ${what} -n ${namespace} -o json`)).items;
  const names = (what: string): string[] => list(what).map(({ metadata }) => metadata.name);

  before(async () => {
    network = await privateNetwork();
    servers = new PrivateServers(network);
    await servers.startKubernetes(["--allow-privileged"]);
    const { version } = named(sol.addons, "cert-manager");
    await define(
      servers,
      `https://github.com/cert-manager/cert-manager/releases/download/${version}/cert-manager.crds.yaml`,
    );
    const { certificate } = servers.certificate("tls");
    const chart = (await render(servers, addon)).map((each) =>
      withWebhooksAt(each, 9443, readFileSync(certificate, "base64")),
    );
    install(servers, chart, namespace);
    servers.kubectl(`label namespace ${namespace} pod-security.kubernetes.io/enforce=${addon.namespace.podSecurity}`);
    servers.apply(...chart, ...(await Promise.all(others.map(cachedRelease))));
    servers.start([
      ...[
        "kube-controller-manager",
        `--kubeconfig=${servers.env.KUBECONFIG}`,
        "--leader-elect=false",
        "--secure-port=0",
      ],
      "--controllers=deployment-controller,replicaset-controller,serviceaccount-controller,garbage-collector-controller",
    ]);
    const pod = (objectOf(chart, "Deployment", addon.name).spec as Open).template.spec;
    servers.start(
      [addon.name, ...pod.containers[0].args, "--leader-elect=false", `--webhook-cert-dir=${servers.folder}`],
      {
        KUBECONFIG: accountKubeconfig(servers, namespace, pod.serviceAccountName),
        // Every download fails immediately.
        HTTPS_PROXY: "http://127.0.0.1:1",
        GOPROXY: "off",
      },
    );
  });
  after(async () => {
    await servers?.stop();
    network?.kill();
  });

  function wait({ kind, metadata }: KubernetesObject, condition = metadata.annotations?.["pulumi.com/waitFor"]): void {
    servers.kubectl(`wait ${kind}/${metadata.name} -n ${namespace} --for ${condition} --timeout 10s`);
  }

  /** Like a kubelet, it only starts pods whose volumes can exist. */
  function startPods({ kind, metadata }: KubernetesObject): void {
    const issued = list("certificates").map(({ spec }) => spec.secretName);
    const patch = JSON.stringify({ status: { phase: "Running", conditions: [{ type: "Ready", status: "True" }] } });
    const selector = `cluster.x-k8s.io/provider=${labelOf(kind, metadata.name)}`;
    for (const pod of list(`pods --selector ${selector}`)) {
      for (const { secret } of pod.spec.volumes)
        assert.ok(!secret || secret.optional || issued.includes(secret.secretName));
      servers.kubectl(`patch pod ${pod.metadata.name} -n ${namespace} --subresource status --patch ${patch}`);
    }
  }

  /** Waits for the condition that Pulumi waits for. */
  async function ready(provider: KubernetesObject): Promise<void> {
    await eventually(() => wait(provider, "condition=ProviderInstalled"));
    await eventually(() => {
      startPods(provider);
      wait(provider);
    });
  }

  it("installs the providers for Talos, addresses, Proxmox and Tinkerbell", async () => {
    await eventually(() => servers.apply(...others));
    for (const provider of others) await ready(provider);
  });

  it("upgrades the core after a failed download, and never reports it as ready again", async () => {
    const kubectl = async (...args: string[]): Promise<string> => servers.run(["kubectl", ...args]);
    const unmet = async (): Promise<string> => (await unmetByProvider(kubectl, core)).join();
    const release = await cachedRelease(core);
    servers.apply(core);
    await eventually(async () => assert.match(await unmet(), /ComponentsFetchError/));
    servers.apply(release);
    await eventually(() => wait(core, "condition=ProviderUpgraded"));
    await eventually(async () => assert.match(await unmet(), /capi-controller-manager: 0 of 1 pods are ready/));
    await eventually(async () => {
      startPods(core);
      assert.equal(await unmet(), "");
    });
    assert.throws(() => wait(core), /timed out/);
  });

  it("cannot start Harvester's provider without patches", async () => {
    servers.apply(await cachedRelease(harvester));
    servers.apply({ ...harvester, spec: { ...(harvester.spec as object), patches: undefined } });
    await eventually(() =>
      assert.match(JSON.stringify(list("replicasets")), /caphv-\S+ is forbidden: violates PodSecurity/),
    );
  });

  it("repairs it with the patches, and keeps all other pods", async () => {
    const pods = names("pods");
    servers.apply(harvester);
    await ready(harvester);
    assert.deepEqual(
      names("pods").filter((name) => !name.startsWith("caphv-")),
      pods,
    );
  });

  it("gives each webhook its own pod and its own certificate", () => {
    const certificates = list("certificates").map(({ spec }) => spec);
    const services = list("services").filter(({ metadata }) => metadata.name.endsWith("webhook-service"));
    assert.equal(services.length, addon.objects.length + 1);
    for (const { metadata, spec } of services) {
      const pods = list(`pods --selector ${Object.entries(spec.selector).map((pair) => pair.join("="))}`);
      const served = pods.flatMap((pod) =>
        certificates.filter(({ secretName }) => secretName === pod.spec.volumes[0].secret.secretName),
      );
      assert.deepEqual(
        served.map(({ dnsNames }) => dnsNames[0]),
        [`${metadata.name}.${namespace}.svc`],
      );
    }
  });

  it("removes a provider without the others in its namespace", () => {
    const kinds = "deployments,services,certificates,roles";
    const kept = names(kinds).filter((name) => !name.startsWith("caphv-"));
    servers.kubectl(`delete infrastructureprovider harvester -n ${namespace}`);
    return eventually(() => assert.deepEqual(names(kinds), kept));
  });
});

function typeOf(kind: string): string {
  return kind.replace("Provider", "").toLowerCase().replace("plane", "-plane");
}

function labelOf(kind: string, name: string): string {
  return kind === "CoreProvider" ? name : `${typeOf(kind)}-${name}`;
}

/** Returns the ConfigMap in which the operator keeps a release after its download. */
async function cachedRelease(provider: KubernetesObject): Promise<object> {
  const [url] = providerManifests(provider);
  const [components, metadata] = await Promise.all(
    [url, new URL("metadata.yaml", url).href].map(async (each) => {
      const file = localSource(releasePath(each));
      return file ? readFileSync(file) : Buffer.from(await download(each));
    }),
  );
  const [type, name, version] = [typeOf(provider.kind), provider.metadata.name, (provider.spec as Open).version];
  const group = "provider.cluster.x-k8s.io";
  const labels = {
    [`${group}/type`]: type,
    [`${group}/name`]: name,
    [`${group}/version`]: version,
    "managed-by.operator.cluster.x-k8s.io": "true",
  };
  return {
    ...{ apiVersion: "v1", kind: "ConfigMap" },
    metadata: {
      name: `${type}-${name}-${version}`,
      namespace,
      labels,
      annotations: { [`${group}/compressed`]: "true" },
    },
    data: { metadata: metadata.toString() },
    binaryData: { components: gzipSync(components).toString("base64") },
  };
}
