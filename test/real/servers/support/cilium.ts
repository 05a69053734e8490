/** A cluster with one node, on which Cilium's operator and agent run with the settings and rights of the chart. */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { manifestsUrl } from "../../../../catalogue/charts/archive.ts";
import type { AddressPlan, KubernetesObject } from "../../../../model/facts.ts";
import { familyOf, nthSubnet, parseRange } from "../../../../model/ranges.ts";
import { named, objectOf, replaced, sol } from "../example.ts";
import { eventually, type Servers } from "../servers.ts";
import { accountKubeconfig, install, localSource, manifests, type Release, render } from "./controllers.ts";
import type { Machine } from "./machine.ts";

interface Container {
  command: string[];
  env: { name: string; value?: string }[];
  securityContext: { capabilities: { add?: string[] } };
}
type Workload = { template: { spec: { serviceAccountName: string; containers: [Container] } } };

export class CiliumCluster {
  /** Ranges of the node's pods, as the controller manager assigns them to a second node. */
  readonly podRanges: string[];
  private readonly servers: Servers;
  private readonly node: Machine;
  private readonly plan: AddressPlan;
  private rendered: KubernetesObject[] = [];

  constructor(servers: Servers, node: Machine, plan: AddressPlan) {
    this.servers = servers;
    this.node = node;
    this.plan = plan;
    this.podRanges = plan.podSubnets.map((cidr) =>
      String(nthSubnet(parseRange(cidr), cidr.includes(":") ? 64 : 24, 1)),
    );
  }

  /** Starts the API server, registers the node, and installs the definitions of the Gateway API and the chart. */
  async install(release: Release, nodeAddresses: readonly string[]): Promise<void> {
    const { servers, node } = this;
    await servers.startKubernetes([`--service-cluster-ip-range=${this.plan.serviceSubnets}`]);
    const labels = { "kubernetes.io/os": "linux", "kubernetes.io/hostname": node.name };
    const spec = { podCIDRs: this.podRanges };
    servers.apply({ apiVersion: "v1", kind: "Node", metadata: { name: node.name, labels }, spec });
    this.setStatus(`node/${node.name}`, {
      addresses: nodeAddresses.map((address) => ({ type: "InternalIP", address })),
    });
    const { chart = assert.fail() } = named(sol.addons, "gateway-api");
    install(servers, await manifests("standard-install.yaml", String(manifestsUrl(chart))), "kube-system");
    this.rendered = await render(servers, release);
    install(servers, this.rendered, "kube-system");
    this.writeConfiguration();
    // KubePrism of Talos forwards this port of every node to the API servers.
    const socket = join(servers.folder, "api.socket");
    servers.start(["socat", `UNIX-LISTEN:${socket},fork`, `TCP:${new URL(servers.endpoint).host}`]);
    node.start("socat", ["socat", "TCP4-LISTEN:7445,bind=127.0.0.1,fork", `UNIX:${socket}`]);
  }

  /** Starts the operator, and waits for the definitions of these objects, which only the operator registers. */
  async startOperator(objects: readonly KubernetesObject[]): Promise<void> {
    this.start(objectOf(this.rendered, "Deployment", "cilium-operator"));
    await patiently(() => this.servers.apply(...objects));
  }

  /** Starts the agent, and waits until its readiness probe succeeds. It compiles its data path from Cilium's source. */
  async startAgent(): Promise<void> {
    const source = localSource("cilium-bpf") ?? assert.fail("ORRERY_TEST_SOURCES must contain cilium-bpf");
    this.node.run(["mkdir", "-p", "/var/lib/cilium/clustermesh", "/run/netns", "/run/cilium/netns", "/run/cni"]);
    this.node.run(["cp", "-rL", source, "/var/lib/cilium/bpf"]);
    this.start(objectOf(this.rendered, "DaemonSet", "cilium"));
    await patiently(() => this.node.run(["curl", "-fsS", "-H", "brief: true", "http://127.0.0.1:9879/healthz"]));
  }

  /** Creates a Service of the type LoadBalancer. Returns the addresses that the operator assigns to it. */
  async createService(name: string, spec: object = {}, labels: object = {}): Promise<string[]> {
    this.servers.apply({
      ...{ apiVersion: "v1", kind: "Service", metadata: { name, labels } },
      spec: { type: "LoadBalancer", ipFamilyPolicy: "PreferDualStack", ports: [{ port: 80 }], ...spec },
    });
    return eventually(() => {
      const { status } = JSON.parse(this.servers.kubectl(`get service ${name} -o json`));
      return status.loadBalancer.ingress.map(({ ip }: { ip: string }) => ip).sort();
    });
  }

  /** Starts a pod for a Service, with its network from Cilium's CNI plugin. It answers every connection with a file. */
  async startPod(name: string, answer: string): Promise<void> {
    const { servers, node } = this;
    const spec = { nodeName: node.name, containers: [{ name, image: name }] };
    servers.apply({ apiVersion: "v1", kind: "ServiceAccount", metadata: { name: "default" } });
    servers.apply({ apiVersion: "v1", kind: "Pod", metadata: { name }, spec });
    node.ip(`netns add ${name}`);
    const { plugins, ...network } = JSON.parse(node.run(["cat", "/run/cni/05-cilium.conflist"]));
    const env = {
      ...{ CNI_COMMAND: "ADD", CNI_NETNS: `/run/netns/${name}`, CNI_IFNAME: "eth0" },
      ...{ CNI_PATH: "/run/cni", CNI_ARGS: `K8S_POD_NAMESPACE=default;K8S_POD_NAME=${name}` },
    };
    const input = JSON.stringify({ ...network, ...plugins[0] });
    // The plugin gives up if the agent is still compiling. The kubelet then tries again with a new container.
    const add = () => node.run([plugins[0].type], { ...env, CNI_CONTAINERID: randomUUID() }, input);
    const { ips } = JSON.parse(await eventually(add));
    const server = ["socat", "-U", "TCP6-LISTEN:80,fork,ipv6only=0", `OPEN:${servers.file(name, answer)}`];
    node.start("socat", ["nsenter", `--net=/run/netns/${name}`, ...server]);
    for (const { address } of ips as { address: string }[]) {
      const [ip = ""] = address.split("/");
      servers.apply({
        ...{ apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice" },
        metadata: { name: `${name}-${familyOf(ip)}`, labels: { "kubernetes.io/service-name": name } },
        addressType: familyOf(ip).replace("ip", "IP"),
        ports: [{ name: "", port: 80 }],
        endpoints: [{ addresses: [ip], nodeName: node.name, conditions: { ready: true } }],
      });
    }
  }

  private setStatus(object: string, status: object): void {
    this.servers.kubectl(`patch ${object} --subresource status --type merge -p ${JSON.stringify({ status })}`);
  }

  /** Writes the ConfigMap as a folder. Two paths differ, because the pod mounts them below `/host`. */
  private writeConfiguration(): void {
    const paths = { procfs: "/proc", "write-cni-conf-when-ready": "/run/cni/05-cilium.conflist" };
    // The endpoint for health checks between nodes would need another program.
    const health = { "enable-endpoint-health-checking": "false" };
    const { data } = objectOf(this.rendered, "ConfigMap", "cilium-config");
    mkdirSync(join(this.servers.folder, "cilium-config"));
    for (const [key, value] of Object.entries({ ...(data as object), ...paths, ...health })) {
      this.servers.file(`cilium-config/${key}`, value);
    }
  }

  /** Starts the container of a workload with its account, its address of the API and its capabilities. */
  private start({ spec }: KubernetesObject): void {
    const { servers, node } = this;
    const { serviceAccountName, containers } = (spec as Workload).template.spec;
    const [{ command, env, securityContext }] = containers;
    const variables = Object.fromEntries(env.flatMap(({ name, value }) => (value ? [[name, value]] : [])));
    const api = `https://${variables.KUBERNETES_SERVICE_HOST}:${variables.KUBERNETES_SERVICE_PORT}`;
    const direct = JSON.parse(readFileSync(accountKubeconfig(servers, "kube-system", serviceAccountName), "utf8"));
    // Unlike the certificate of Talos, that of the test does not contain localhost.
    direct.clusters[0].cluster["tls-server-name"] = "kubernetes";
    const kubeconfig = servers.file(serviceAccountName, JSON.stringify(replaced(direct, { [servers.endpoint]: api })));
    const capabilities = (securityContext.capabilities.add ?? []).map((name) => `+${name.toLowerCase()}`);
    const flags = [`--config-dir=${join(servers.folder, "cilium-config")}`, `--k8s-kubeconfig-path=${kubeconfig}`];
    node.start(String(command[0]), ["setpriv", `--bounding-set=${["-all", ...capabilities]}`, ...command, ...flags], {
      ...variables,
      KUBECONFIG: kubeconfig,
      K8S_NODE_NAME: node.name,
      CILIUM_K8S_NAMESPACE: "kube-system",
    });
  }
}

/** Waits three times as long as {@link eventually}. */
function patiently<T>(work: () => T): Promise<T> {
  const attempt = () => eventually(work);
  return attempt().catch(attempt).catch(attempt);
}
