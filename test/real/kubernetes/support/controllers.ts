/**
 * Replaces components that are missing in a cluster without machines: kubelets, storage, load balancers, and the
 * controllers of add-ons. The controllers and the scheduler of Kubernetes are real.
 */

import type { Bag } from "../../../../src/addons/charts/chart-files.ts";
import type { ClusterFacts } from "../../../../src/model/facts.ts";
import type { Api, ApiObject } from "./api.ts";
import { definitionOf } from "./definitions.ts";
import { keepNodes, runPod, showApiServers } from "./kubelet.ts";
import {
  allowServices,
  bindVolume,
  disableConversion,
  disableWebhooks,
  removeExtension,
  reportProfile,
} from "./reactions.ts";
import { showStatus, statuses } from "./statuses.ts";

const pods = "/api/v1/pods";
const deployments = "/apis/apps/v1/deployments";
const definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

/** Runs when an object is created or changed. */
type Reaction = (api: Api, object: ApiObject) => Promise<void>;

const reactions: readonly [resource: string, reaction: Reaction][] = [
  ["/api/v1/persistentvolumeclaims", bindVolume],
  ["/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations", disableWebhooks],
  ["/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", disableWebhooks],
  ["/apis/apiregistration.k8s.io/v1/apiservices", removeExtension],
  ["/apis/config.projectsveltos.io/v1beta1/clusterprofiles", reportProfile],
  [definitions, disableConversion],
  ...Object.keys(statuses).map((path): [string, Reaction] => [path, (api, object) => showStatus(api, path, object)]),
];

/** API groups whose definitions a program registers when it starts, by the object that starts it. */
const registrars: readonly [resource: string, name: RegExp, groups: RegExp][] = [
  [deployments, /^cilium-operator$/, /^cilium\.io$/],
  [deployments, /^crossplane$/, /^(apiextensions|ops|pkg|protection)\.crossplane\.io$/],
  ["/apis/pkg.crossplane.io/v1/providers", /kubernetes/, /^kubernetes(\.m)?\.crossplane\.io$/],
  ["/apis/operator.cluster.x-k8s.io/v1alpha2/coreproviders", /./, /^((?!operator).+\.)?cluster\.x-k8s\.io$/],
];

/** Time between two checks of the API servers. */
const checkMs = 500;

/** Delay before a closed watch is restarted. */
const restartMs = 500;

/** The running controllers. */
export class Controllers {
  private readonly api: Api;
  private readonly definitions: readonly Bag[];
  private readonly stopped = new AbortController();
  private readonly loops: Promise<void>[] = [];
  /** Custom resources that the API does not serve yet. */
  private readonly waiting = new Map<string, Reaction[]>();
  private paused = false;

  /** @param registered definitions of custom resources that programs register when they start */
  constructor(api: Api, registered: readonly Bag[]) {
    this.api = api;
    this.definitions = registered;
  }

  /**
   * Starts the nodes of a cluster and all controllers.
   * @param apiServers returns the current configurations of the API servers, by node
   */
  async start(
    { nodes, addresses }: Pick<ClusterFacts, "nodes" | "addresses">,
    apiServers: () => Readonly<Record<string, string>>,
  ): Promise<void> {
    // Talos registers this kind for pods that use its API.
    await this.api.create(definitions, definitionOf("talos.dev/v1alpha1", "ServiceAccount", "Namespaced"));
    await allowServices(this.api, addresses);
    await keepNodes(this.api, nodes, this.stopped.signal);
    this.watch(pods, async (_, pod) => this.runPod(pod));
    this.repeat(checkMs, async () => showApiServers(this.api, apiServers()));
    for (const [path, reaction] of reactions) this.add(path, reaction);
    for (const [path, name, groups] of registrars) {
      this.add(path, async (_, { metadata }) => {
        if (name.test(metadata.name)) await this.register(groups);
      });
    }
    this.watch(definitions, async (_, definition) => this.startWaiting(definition));
  }

  /** Stops starting pods until {@link resume} is called. */
  pause(): void {
    this.paused = true;
  }

  /** Starts the pods that were created since {@link pause}. */
  async resume(): Promise<void> {
    this.paused = false;
    await Promise.all((await this.api.list(pods)).map((pod) => this.runPod(pod)));
  }

  /** Stops all controllers. */
  async stop(): Promise<void> {
    this.stopped.abort();
    await Promise.all(this.loops);
  }

  private async runPod(pod: ApiObject): Promise<void> {
    if (!this.paused) await runPod(this.api, pod);
  }

  private add(path: string, reaction: Reaction): void {
    const isCustom = /^\/apis\/[^/]+\./.test(path) && !/^\/apis\/[^/]+\.k8s\.io\//.test(path);
    if (isCustom) this.waiting.set(path, [...(this.waiting.get(path) ?? []), reaction]);
    else this.watch(path, reaction);
  }

  private startWaiting({ spec }: ApiObject): void {
    for (const { name } of spec.versions as { name: string }[]) {
      const path = `/apis/${spec.group}/${name}/${spec.names.plural}`;
      for (const reaction of this.waiting.get(path) ?? []) this.watch(path, reaction);
      this.waiting.delete(path);
    }
  }

  private async register(groups: RegExp): Promise<void> {
    for (const definition of this.definitions) {
      const { spec } = definition as unknown as ApiObject;
      if (groups.test(spec.group)) await this.api.create(definitions, definition);
    }
  }

  private watch(path: string, reaction: Reaction): void {
    const { signal } = this.stopped;
    const react = (object: ApiObject) => {
      reaction(this.api, object).catch((error: Error) => {
        if (!signal.aborted) console.error(`      ${path}: ${error.message}`);
      });
    };
    // Ends if the API closes the connection, and fails while a new kind is not served yet.
    this.repeat(restartMs, () => this.api.watch(path, signal, react));
  }

  private repeat(delayMs: number, work: () => Promise<void>): void {
    const run = async () => {
      while (!this.stopped.signal.aborted) {
        await work().catch(() => {});
        await new Promise((resolve) => setTimeout(resolve, delayMs));
      }
    };
    this.loops.push(run());
  }
}
