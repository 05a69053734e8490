/**
 * Runs the Envoy Gateway controller and Cilium's operator with the objects that `up` deploys in the lab for the manual's
 * example with two gateways. No proxy runs, and the test creates the certificates.
 * @needs etcd kube-apiserver kubectl helm envoy-gateway cilium-operator-generic namespaces charts
 */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { readFileSync } from "node:fs";
import { parse } from "yaml";
import { manifestsUrl } from "../../../catalogue/charts/archive.ts";
import { readStackFiles } from "../../../config/load.ts";
import type { Yaml } from "../../../lab/talos/interface.ts";
import type { KubernetesObject } from "../../../model/facts.ts";
import { planCluster } from "../../../stacks/plan/plan.ts";
import { byHand } from "../../lab/support/by-hand.ts";
import { runCommand } from "../../lab/support/command-line.ts";
import { TestSite } from "../../lab/support/site.ts";
import { homeShared } from "../../support/home-site.ts";
import { externalNetwork } from "../../support/site.ts";
import { named, objectOf, replaced } from "./example.ts";
import { eventually } from "./servers.ts";
import { install, manifests, render } from "./support/controllers.ts";
import { Pod } from "./support/pod.ts";
import { PrivateServers, privateNetwork } from "./support/private-network.ts";

const namespace = "envoy-gateway-system";
const types = [
  "ciliumloadbalancerippools.cilium.io",
  "ciliuml2announcementpolicies.cilium.io",
  "envoyproxies.gateway.envoyproxy.io",
  "gatewayclasses.gateway.networking.k8s.io",
  "gateways.gateway.networking.k8s.io",
];
const blocks = readFileSync(new URL("../../../docs/traffic.md", import.meta.url), "utf8").match(/(?<=```yaml\n)[^`]*/g);
const recipe = parse(blocks?.find((block) => block.includes("name: internal")) ?? assert.fail()).addons;

describe("gateways with Envoy Gateway and Cilium's operator", () => {
  const site = new TestSite();
  let network: ChildProcess;
  let servers: PrivateServers;

  const get = (object: string, place = namespace): Yaml =>
    JSON.parse(servers.kubectl(`get ${object} -n ${place} -o json`));
  const addressesOf = ({ status }: Yaml): string[] => (status.loadBalancer.ingress ?? []).map(({ ip }: Yaml) => ip);
  const serviceOf = (gateway: string): Yaml =>
    get(`services -l gateway.envoyproxy.io/owning-gateway-name=${gateway}`).items[0];
  const expectAddresses = (gateway: string, expected: string[]) =>
    eventually(() => {
      assert.deepEqual(addressesOf(serviceOf(gateway)), expected);
      const { addresses = [] } = get(`gateway/${gateway}`).status;
      assert.deepEqual(
        addresses.map(({ value }: Yaml) => value),
        expected,
      );
    });

  /** Waits until the controller has seen the current gateway, and has these numbers of routes at its listeners. */
  const expectRoutes = (gateway: string, expected: Record<string, number>) =>
    eventually(() => {
      const { metadata, status } = get(`gateway/${gateway}`);
      for (const { conditions } of status.listeners)
        assert.equal(conditions[0].observedGeneration, metadata.generation);
      assert.deepEqual(
        Object.fromEntries(status.listeners.map((each: Yaml) => [each.name, each.attachedRoutes])),
        expected,
      );
    });
  const expectAcceptance = (route: string, expected: string) =>
    eventually(() => {
      const [{ conditions }] = get(`httproute/${route}`, "default").status.parents;
      assert.equal(conditions.find(({ type }: Yaml) => type === "Accepted").reason, expected);
    });

  function addRoute(name: string, gateway: string, hostname: string): void {
    const spec = { parentRefs: [{ name: gateway, namespace, sectionName: "https" }], hostnames: [hostname] };
    servers.apply({ apiVersion: "gateway.networking.k8s.io/v1", kind: "HTTPRoute", metadata: { name }, spec });
  }

  /** Runs `up` in the lab, and returns the objects that it has left in the lab's API. */
  async function up(gateway: object): Promise<KubernetesObject[]> {
    const envoy = {
      ...recipe["envoy-gateway"],
      settings: { gateway: { ...recipe["envoy-gateway"].settings.gateway, ...gateway } },
    };
    site.edit("luna", (config) => Object.assign(config, { addons: { "cert-manager": true, "envoy-gateway": envoy } }));
    await runCommand(site, 0, "up", "luna", "--yes");
    const objects: KubernetesObject[] = [];
    await byHand(site, "luna", ({ api }) => {
      for (const { apiVersion, kind, metadata, spec } of types.flatMap((type) => api.all(type))) {
        const { name, namespace, annotations } = metadata;
        objects.push({ apiVersion, kind, metadata: { name, namespace, annotations }, spec });
      }
    });
    return objects;
  }

  /** Applies objects, and does the work of cert-manager. */
  async function apply(objects: KubernetesObject[]): Promise<void> {
    for (const name of JSON.stringify(objects).match(/(?<="certificateRefs":\[\{[^}]*"name":")[^"]+/g) ?? []) {
      const { certificate, key } = servers.certificate(name);
      const stringData = { "tls.crt": readFileSync(certificate, "utf8"), "tls.key": readFileSync(key, "utf8") };
      servers.apply({
        apiVersion: "v1",
        kind: "Secret",
        metadata: { name, namespace },
        type: "kubernetes.io/tls",
        stringData,
      });
    }
    // The operator registers its kinds when it starts.
    await eventually(() => servers.apply(...objects));
  }

  function podOf(objects: KubernetesObject[], kind: string, name: string, program: string): Pod {
    const workload = objectOf(objects, kind, name);
    (workload.spec as Yaml).template.spec.nodeName = "node";
    const pod = new Pod(servers, workload, { name, address: "127.0.0.1", program });
    pod.write("/etc/hosts", "127.0.0.1 localhost\n");
    return pod;
  }

  async function startControllers(): Promise<void> {
    const { addons } = planCluster("luna", readStackFiles(site.folder));
    const { chart = assert.fail() } = named(addons, "gateway-api");
    install(servers, await manifests("standard-install.yaml", String(manifestsUrl(chart))), "kube-system");
    // The test's API server takes the place of KubePrism.
    const { hostname, port } = new URL(servers.endpoint);
    const cilium = await render(servers, replaced(named(addons, "cilium"), { localhost: hostname, 7445: port }));
    install(servers, cilium, "kube-system");
    podOf(cilium, "Deployment", "cilium-operator", "cilium-operator-generic").start();
    // Helm keeps the definitions of the Gateway API that exist.
    const envoy = (await render(servers, named(addons, "envoy-gateway"))).filter(
      ({ metadata }) => !/gateway\.networking\.(x-)?k8s\.io$/.test(metadata.name),
    );
    install(servers, envoy, namespace);
    servers.apply(...envoy.filter(({ kind }) => kind === "MutatingWebhookConfiguration" || kind === "Deployment"));
    await podOf(envoy, "Job", "envoy-gateway-gateway-helm-certgen", "envoy-gateway").complete();
    podOf(envoy, "Deployment", "envoy-gateway", "envoy-gateway").start();
  }

  before(async () => {
    site.edit("shared", (config) => {
      for (const key of Object.keys(config)) delete config[key];
      Object.assign(config, homeShared());
    });
    site.edit("luna", (config) => {
      for (const key of Object.keys(config)) delete config[key];
      const loadBalancerRanges = ["192.168.1.200-192.168.1.220"];
      const nodes = { controlPlanes: { count: 1 }, workers: {} };
      Object.assign(config, { id: 102, release: "stable", domain: "luna.example.net", ...nodes });
      config.network = { ...externalNetwork, loadBalancerRanges };
    });
    const objects = await up({});
    network = await privateNetwork();
    servers = new PrivateServers(network);
    await servers.startKubernetes();
    await startControllers();
    await apply(objects);
  });
  after(async () => {
    await servers?.stop();
    network?.kill();
    site.remove();
  });

  it("gives the Service of each gateway its fixed address", async () => {
    await expectAddresses("public", ["192.168.1.220"]);
    await expectAddresses("internal", ["192.168.1.219"]);
  });

  it("attaches each route to its own gateway", async () => {
    addRoute("shop", "public", "shop.luna.example.net");
    addRoute("wiki", "internal", "wiki.internal.example.net");
    await expectRoutes("public", { http: 0, https: 1 });
    await expectRoutes("internal", { https: 1 });
  });

  const hostnames = ["blog.example.org", "*.luna.example.net"];

  it("keeps a route attached if a hostname is inserted", async () => {
    await apply(await up({ hostnames }));
    await expectRoutes("public", { http: 0, "https-2": 0, https: 1 });
    await expectAcceptance("shop", "Accepted");
    await expectAddresses("public", ["192.168.1.220"]);
  });

  it("detaches it if the listeners are named by their positions", async () => {
    await apply(named(planCluster("luna", readStackFiles(site.folder)).addons, "envoy-gateway").objects);
    await expectAcceptance("shop", "NoMatchingListenerHostname");
  });

  it("moves the Service to another address", async () => {
    await apply(await up({ hostnames, address: "192.168.1.210" }));
    await expectAddresses("public", ["192.168.1.210"]);
    await expectAcceptance("shop", "Accepted");
  });

  it("keeps the address if it is no longer fixed", async () => {
    await apply(await up({ hostnames, address: undefined }));
    await eventually(() => assert.equal(serviceOf("public").metadata.annotations, undefined));
    await expectAddresses("public", ["192.168.1.210"]);
  });

  it("leaves the gateway without any address if another Service has the requested one", async () => {
    const spec = { type: "LoadBalancer", ports: [{ port: 25 }] };
    servers.apply({ apiVersion: "v1", kind: "Service", metadata: { name: "mail" }, spec });
    // Cilium assigns from the smallest free block, which is the address that the gateway has left.
    await eventually(() => assert.deepEqual(addressesOf(get("service/mail", "default")), ["192.168.1.220"]));
    // `up` would refuse this, but the lab does not have the Service.
    await apply(await up({ hostnames, address: "192.168.1.220" }));
    await expectAddresses("public", []);
  });
});
