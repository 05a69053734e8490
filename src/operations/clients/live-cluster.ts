/**
 * The only way to send requests to a cluster. Credentials are written to disk for each `kubectl` or `talosctl` call,
 * and deleted after it, so callers have nothing to close.
 */
import { MissingCredential, noContexts } from "../../model/credentials.ts";
import type { KubeconfigPath, KubeconfigText } from "../../model/kubeconfig.ts";
import { errorBehind, observe } from "../../model/observation.ts";
import { withPrivateFile } from "../../util/private-folder.ts";
import { requireTools } from "../../util/required-tools.ts";
import { stopSignal } from "../../util/run-tool.ts";
import { ApiEndpoints } from "./api-endpoints.ts";
import type { RunningCluster } from "./cluster-description.ts";
import { controlPlanesOf, queryControlPlanes } from "./cluster-nodes.ts";
import { type Kubectl, runKubectl } from "./kubectl.ts";
import { KubernetesNodes } from "./kubernetes-nodes.ts";
import { MaintenanceTalosctl } from "./maintenance-talosctl.ts";
import { Talosctl } from "./talosctl.ts";

export interface KubernetesAccess {
  kubectl: Kubectl;
  kubernetes: KubernetesNodes;
}

/** Access to the Kubernetes API and to the Talos API of each node. */
export interface Tools extends KubernetesAccess, Pick<LiveCluster, "kubeconfig" | "orStored"> {
  cluster: Pick<RunningCluster, "nodes" | "offline">;
  talosctl: Talosctl;
}

interface AccessOptions {
  /** Time for all requests together, from now on. @default no limit */
  seconds?: number;
  /** Time for each request to Kubernetes. @default that of {@link runKubectl} */
  requestSeconds?: number;
  /** Cancels all requests. @default the signal of the enclosing `stoppedBy` */
  signal?: AbortSignal;
  /** Receives the error output of each `kubectl` that succeeds, which has the server's warnings. @default ignored */
  onWarnings?: (text: string) => void;
}

/** The time limit for a cluster that may be down, such as in `status`. */
export const quick: AccessOptions = { requestSeconds: 15 };

export class LiveCluster implements KubernetesAccess {
  readonly cluster: RunningCluster;
  /** The cluster's Talos version, which selects the `talosctl` binary. */
  readonly talos: string;
  /**
   * Asks the cluster's endpoint, and each control plane node if that is down. Until a node has issued the
   * {@link kubeconfig}, it can also fail with an error of the Talos API.
   */
  readonly kubectl: Kubectl;
  readonly kubernetes: KubernetesNodes;
  private readonly options: AccessOptions;
  private readonly endpoints: ApiEndpoints;
  #issued?: KubeconfigText;
  /** Pending kubeconfig requests, one per abort signal, so that a caller that aborts doesn't fail the others. */
  readonly #pending = new Map<AbortSignal | undefined, Promise<KubeconfigText>>();

  constructor(cluster: RunningCluster, options: AccessOptions = {}) {
    this.cluster = cluster;
    this.talos = cluster.talos;
    this.options = started(options);
    this.endpoints = new ApiEndpoints(controlPlanesOf(cluster.nodes));
    this.kubectl = (...args) => this.send(args);
    this.kubernetes = new KubernetesNodes(this.kubectl);
  }

  /**
   * Returns access to only the endpoint in a kubeconfig, without the fallback to each control plane node. Use it next
   * to Pulumi's Kubernetes provider, which needs that endpoint anyway, and for checks that must notice its outage.
   */
  static at(kubeconfig: KubeconfigText, options: AccessOptions = {}): KubernetesAccess {
    const limits = started(options);
    return accessWith((...args) => withPrivateFile("kubeconfig", kubeconfig, (file) => request(file, args, limits)));
  }

  /** Like {@link at}, with a kubeconfig that is already in a file. */
  static atFile(kubeconfig: KubeconfigPath, options: AccessOptions = {}): KubernetesAccess {
    const limits = started(options);
    return accessWith((...args) => request(kubeconfig, args, limits));
  }

  /**
   * Adds the Talos API, with the credentials that the cluster has now. It sends no request to the nodes.
   * @throws Error if a tool is missing or the credentials are unreadable, which must not look like a silent node
   */
  async connect(): Promise<Tools> {
    requireTools(this.talos);
    return {
      cluster: this.cluster,
      talosctl: await this.talosctl(),
      kubectl: this.kubectl,
      kubernetes: this.kubernetes,
      kubeconfig: () => this.kubeconfig(),
      orStored: () => this.orStored(),
    };
  }

  /** Returns only the Talos API, for commands that work without kubectl. A missing talosctl fails each request. */
  async talosctl(): Promise<Talosctl> {
    const { talos, talosconfig, nodes, offline = [], answers } = this.cluster;
    const names = [...nodes, ...offline].map(({ name }) => name);
    try {
      return new Talosctl(talos, await talosconfig(), this.options.signal, names, answers);
    } catch (error) {
      if (!(error instanceof MissingCredential)) throw error;
      return new MaintenanceTalosctl(talos, noContexts, this.options.signal);
    }
  }

  /** Returns the kubeconfig of {@link kubectl}. It is kept once a node has issued it, and outlasts a Talos outage. */
  async kubeconfig(): Promise<KubeconfigText> {
    this.#issued ??= await this.#pending.getOrInsertComputed(stopSignal(), (signal) =>
      this.requestKubeconfig().finally(() => this.#pending.delete(signal)),
    );
    return this.#issued;
  }

  /**
   * Returns access that uses the stored kubeconfig while no control plane node issues one, because Kubernetes can
   * answer while the Talos API is down. Each request asks Talos again, because the stored one can be outdated.
   */
  orStored(): KubernetesAccess {
    return accessWith(async (...args) => {
      const issued = await observe(() => this.kubeconfig());
      if (issued.isKnown) return this.kubectl(...args);
      const stored = await this.cluster.storedKubeconfig?.();
      if (!stored) throw errorBehind(issued);
      return LiveCluster.at(stored, this.options).kubectl(...args);
    });
  }

  private async requestKubeconfig(): Promise<KubeconfigText> {
    const { talosctl } = await this.connect();
    return queryControlPlanes(controlPlanesOf(this.cluster.nodes), (node) => talosctl.kubeconfig(node));
  }

  private async send(args: string[]): Promise<string> {
    return withPrivateFile("kubeconfig", await this.kubeconfig(), (file) =>
      this.endpoints.ask(args, (all) => request(file, all, this.options)),
    );
  }
}

function accessWith(kubectl: Kubectl): KubernetesAccess {
  return { kubectl, kubernetes: new KubernetesNodes(kubectl) };
}

function request(file: KubeconfigPath, args: string[], options: AccessOptions): Promise<string> {
  return runKubectl(file, args, limited(options.signal, options.requestSeconds), options.onWarnings);
}

/** Turns the time limit `seconds` into an abort signal whose timer starts now. */
function started({ seconds, ...options }: AccessOptions): AccessOptions {
  return { ...options, signal: limited(options.signal, seconds) };
}

/** Returns a signal that also aborts after a time. */
function limited(signal: AbortSignal | undefined, seconds: number | undefined): AbortSignal | undefined {
  if (seconds === undefined) return signal;
  const timeout = AbortSignal.timeout(seconds * 1000);
  return signal ? AbortSignal.any([signal, timeout]) : timeout;
}
