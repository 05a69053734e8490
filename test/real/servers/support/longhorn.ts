/** Longhorn's managers, each on a host of its own. Its other pods only exist as objects. */
import assert from "node:assert/strict";
import type { AddonPlan } from "../../../../catalogue/addon.ts";
import type { Yaml } from "../../../../lab/talos/interface.ts";
import type { KubernetesObject } from "../../../../model/facts.ts";
import { objectOf } from "../example.ts";
import { eventually, type Servers } from "../servers.ts";
import { render } from "./controllers.ts";
import { Pod } from "./pod.ts";
import { PodNetwork } from "./private-network.ts";
import { get, prepareAddon, setStatus } from "./tenants.ts";

export const namespace = "longhorn-system";
const webhook = "longhorn-admission-webhook";
const conditions = [{ type: "Ready", status: "True" }];
const running = { phase: "Running", podIP: "127.0.0.1", conditions };

export class Longhorn {
  readonly managers = new Map<string, Pod>();
  private readonly servers: Servers;
  private readonly networks: PodNetwork[] = [];
  private objects: KubernetesObject[] = [];

  constructor(servers: Servers) {
    this.servers = servers;
  }

  get(what: string): Yaml {
    return get(this.servers, `${what} -n ${namespace}`);
  }

  patch(what: string, change: object): void {
    this.servers.kubectl(`patch ${what} -n ${namespace} --type merge -p ${JSON.stringify(change)}`);
  }

  async install(addon: AddonPlan): Promise<void> {
    this.objects = await prepareAddon(this.servers, addon);
    const spec = { type: "ExternalName", externalName: "localhost" };
    const service = { ...objectOf(this.objects, "Service", webhook), spec };
    this.servers.apply(service, ...this.objects.filter(({ kind }) => /^(PriorityClass|DaemonSet)$/.test(kind)));
  }

  async upgrade(addon: AddonPlan): Promise<void> {
    this.servers.apply(...(await render(this.servers, addon)).filter(({ kind }) => kind === "ConfigMap"));
  }

  /** The first manager shares the network of the API server, and serves its webhooks. */
  async addNode(node: string): Promise<void> {
    const { servers } = this;
    servers.apply({ apiVersion: "v1", kind: "Node", metadata: { name: node } });
    setStatus(servers, `node ${node}`, { capacity: { cpu: "4", memory: "8Gi" }, conditions });
    const network = this.managers.size > 0 ? await PodNetwork.of(servers) : undefined;
    if (network) this.networks.push(network);
    const program = "longhorn-manager";
    const options = { name: `${program}-${node}`, program, node, address: "127.0.0.1" };
    const pod = new Pod(network ?? servers, objectOf(this.objects, "DaemonSet", program), options);
    this.managers.set(node, pod);
    pod.write("/etc/hosts", `127.0.0.1 localhost ${webhook}.${namespace}.svc\n`);
    // The manager only checks that the host has this program.
    pod.write("/image/iscsiadm", "#!/bin/sh\n", 0o755);
    pod.start();
    setStatus(servers, `pod ${options.name} -n ${namespace}`, running);
    await eventually(() => {
      // A starting manager exits if its own controller updates a setting first, and relies on the kubelet to restart it.
      if (!pod.isRunning) pod.start();
      assert.ok(pod.log.includes("Listening on 127.0.0.1:9500"), pod.log.slice(-4000));
    });
    await eventually(() => this.startOtherPods(node));
  }

  /** The DaemonSet that the manager creates for the engine's image. */
  engineImages(): Yaml {
    return this.get("daemonsets -l longhorn.io/component=engine-image").items[0];
  }

  async stop(): Promise<void> {
    for (const network of this.networks) await network.stop();
  }

  private startOtherPods(node: string): void {
    const { servers } = this;
    // The manager would ask the engine's program and the instance manager for their versions.
    const engine = { controllerAPIVersion: 6, controllerAPIMinVersion: 4, cliAPIVersion: 12, cliAPIMinVersion: 8 };
    setStatus(servers, `engineimage ${this.get("engineimages").items[0].metadata.name} -n ${namespace}`, engine);
    const { template } = this.engineImages().spec;
    const metadata = { name: `engine-image-${node}`, namespace, labels: template.metadata.labels };
    servers.apply({ apiVersion: "v1", kind: "Pod", metadata, spec: { ...template.spec, nodeName: node } });
    const { name } = this.get(`instancemanagers -l longhorn.io/node=${node}`).items[0].metadata;
    setStatus(servers, `pod ${name} -n ${namespace}`, running);
    const versions = { apiVersion: 6, apiMinVersion: 1, proxyApiVersion: 6, proxyApiMinVersion: 1 };
    setStatus(servers, `instancemanager ${name} -n ${namespace}`, versions);
    assert.equal(this.get(`instancemanager ${name}`).status.currentState, "running");
  }
}
