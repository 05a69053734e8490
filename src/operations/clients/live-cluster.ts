/**
 * The only way to send requests to a cluster. Its credentials are only on disk while `kubectl` or `talosctl` runs, so
 * there is nothing to close, and no request can outlive them.
 */
import { MissingCredential, missingCredential, noContexts } from "../../model/credentials.ts";
import type { KubeconfigPath, KubeconfigText } from "../../model/kubeconfig.ts";
import { withPrivateFile } from "../../util/private-folder.ts";
import { requireTools } from "../../util/required-tools.ts";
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

export interface AccessOptions {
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
  private readonly signal?: AbortSignal;
  private readonly endpoints: ApiEndpoints;
  private issued?: Promise<KubeconfigText>;
  private file?: KubeconfigPath;

  constructor(cluster: RunningCluster, options: AccessOptions = {}) {
    this.cluster = cluster;
    this.talos = cluster.talos;
    this.options = options;
    this.signal = limited(options.signal, options.seconds);
    this.endpoints = new ApiEndpoints(controlPlanesOf(cluster.nodes));
    this.kubectl = (...args) => this.send(args);
    this.kubernetes = new KubernetesNodes(this.kubectl);
  }

  /**
   * Reaches only the endpoint in a kubeconfig. That suits work next to Pulumi's Kubernetes provider, which needs this
   * endpoint anyway, and checks that must notice when it is down.
   */
  static at(kubeconfig: KubeconfigText, options?: AccessOptions): KubernetesAccess {
    const live = new LiveCluster(unknownCluster, options);
    live.issued = Promise.resolve(kubeconfig);
    return live;
  }

  /** Like {@link at}, with a kubeconfig that is already in a file. */
  static atFile(kubeconfig: KubeconfigPath, options?: AccessOptions): KubernetesAccess {
    const live = new LiveCluster(unknownCluster, options);
    live.file = kubeconfig;
    return live;
  }

  /**
   * Adds the Talos API, with the credentials that the cluster has now. It sends no request to the nodes.
   * @throws Error if a tool is missing or the credentials are unreadable, which must not look like a silent node
   */
  async connect(): Promise<Tools> {
    requireTools(this.talos);
    const { cluster, kubectl, kubernetes, kubeconfig, orStored } = this;
    return { cluster, kubectl, kubernetes, kubeconfig, orStored, talosctl: await this.talosctl() };
  }

  /** Returns only the Talos API, for commands that work without kubectl. A missing talosctl fails each request. */
  async talosctl(): Promise<Talosctl> {
    const { talos, talosconfig, nodes, offline = [], answers } = this.cluster;
    const names = [...nodes, ...offline].map(({ name }) => name);
    try {
      return new Talosctl(talos, await talosconfig(), this.signal, names, answers);
    } catch (error) {
      if (!(error instanceof MissingCredential)) throw error;
      return new MaintenanceTalosctl(talos, noContexts, this.signal);
    }
  }

  /** Returns the kubeconfig of {@link kubectl}. It is requested once, so it outlasts an outage of the Talos API. */
  readonly kubeconfig = (): Promise<KubeconfigText> => {
    this.issued ??= this.requestKubeconfig().catch((error: unknown) => {
      this.issued = undefined;
      throw error;
    });
    return this.issued;
  };

  /**
   * Returns access that uses the stored kubeconfig if no control plane node issues one, because Kubernetes can answer
   * while the Talos API is down.
   */
  readonly orStored = (): KubernetesAccess => {
    const live = new LiveCluster(this.cluster, { ...this.options, signal: this.signal });
    live.requestKubeconfig = () =>
      this.kubeconfig().catch(
        async (error: unknown) => (await this.cluster.storedKubeconfig?.()) || Promise.reject(error),
      );
    return live;
  };

  private requestKubeconfig = async (): Promise<KubeconfigText> => {
    const { talosctl } = await this.connect();
    return queryControlPlanes(controlPlanesOf(this.cluster.nodes), (node) => talosctl.kubeconfig(node));
  };

  private async send(args: string[]): Promise<string> {
    const { requestSeconds, onWarnings } = this.options;
    const run = (file: KubeconfigPath) =>
      this.endpoints.ask(args, (all) => runKubectl(file, all, limited(this.signal, requestSeconds), onWarnings));
    return this.file === undefined ? withPrivateFile("kubeconfig", await this.kubeconfig(), run) : run(this.file);
  }
}

const unknownCluster: RunningCluster = {
  name: "",
  talos: "",
  nodes: [],
  talosconfig: async () => missingCredential("talosconfig"),
};

/** Returns a signal that also aborts after a time. */
function limited(signal: AbortSignal | undefined, seconds: number | undefined): AbortSignal | undefined {
  if (seconds === undefined) return signal;
  const timeout = AbortSignal.timeout(seconds * 1000);
  return signal ? AbortSignal.any([signal, timeout]) : timeout;
}
