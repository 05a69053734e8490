import type { HealthCheck } from "../../config/health-check.ts";
import { MissingCredential, noContexts } from "../../model/credentials.ts";
import type { WarningLog } from "../../model/effects.ts";
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { observe } from "../../model/observation.ts";
import { type PrivateFolder, withPrivateFolder } from "../../util/private-folder.ts";
import { requireTools } from "../../util/required-tools.ts";
import { ApiEndpoints } from "./api-endpoints.ts";
import { bootstrapState } from "./bootstrap-state.ts";
import { controlPlanesOf, type EtcdHealth, type GateNode, queryControlPlanes } from "./cluster-nodes.ts";
import { kubectlFor } from "./kubectl.ts";
import { KubernetesNodes } from "./kubernetes-nodes.ts";
import { MaintenanceTalosctl } from "./maintenance-talosctl.ts";
import type { Progress } from "./progress.ts";
import type { SharedAnswers } from "./shared-answers.ts";
import { Talosctl } from "./talosctl.ts";

/** A node that can be online or offline, before it is sorted into `nodes` or `offline` of a `RunningCluster`. */
export type AnyNode = GateNode & { isOffline?: true };

/** A running cluster with access to it. Credentials are read when they are needed, never in a preview. */
export interface RunningCluster {
  name: string;
  talos: string;
  nodes: GateNode[];
  /** Nodes that the stack file marks as offline, because their machines wait for repair. @default none */
  offline?: GateNode[];
  /** True until the first bootstrap has succeeded, so there is nothing to protect. @default false */
  isNew?: boolean;
  /** Whether its network plugin and kube-proxy can change. @default false */
  allowsPluginChange?: boolean;
  /** Whether this run changes the endpoint. @default false */
  hasNewEndpoint?: boolean;
  /** @throws MissingCredential if the state has none, or was read without its secrets */
  talosconfig: () => Promise<string>;
  /** Access to Kubernetes that needs no Talos API. @default none */
  storedKubeconfig?: () => Promise<KubeconfigText | undefined>;
  /** Only set by `status`, whose checks share their requests. @default every check asks the cluster */
  answers?: SharedAnswers;
}

export interface OperationOptions extends RecoveryOptions {
  cluster: RunningCluster;
  machineConfiguration: (node: string) => Promise<string>;
  healthTimeoutSeconds: number;
  drainTimeoutSeconds: number;
  /** Disruption budgets whose pods a drain can delete. @default none */
  overrideBudgets?: readonly string[];
  /** If true, a node is only changed while all others are ready, and only removed if it can be drained. */
  requireReady: boolean;
  log: WarningLog;
  /** Reports a drain, a reboot or a deletion before it happens, in a run without a preview. @default not reported */
  announce?: (step: string) => void;
  /** Keeps other runs from changing nodes. */
  lock: { hold: () => Promise<void> };
  /** Receives messages about the current activity or wait. @default not reported */
  progress?: Progress;
}

/** For a downstream cluster, which has no lock: no other command changes its nodes. */
export const withoutLock: OperationOptions["lock"] = { hold: async () => {} };

export interface Tools extends PrivateFolder {
  cluster: Pick<RunningCluster, "nodes" | "offline">;
  talosctl: Talosctl;
  kubectl: () => Promise<KubernetesNodes>;
}

/** Base of all operations on a running cluster. */
export class Operation<Options extends { cluster: RunningCluster }> {
  protected readonly options: Options;
  protected readonly tools: ClusterTools;

  constructor(options: Options, tools: ClusterTools = new ClusterTools(options.cluster)) {
    this.options = options;
    this.tools = tools;
  }
}

/** Returns the offline control planes as unhealthy etcd members. They count as unhealthy even if they answer. */
export function offlineMembers({ offline = [] }: RunningCluster): EtcdHealth[] {
  return controlPlanesOf(offline).map((node) => ({ node, healthy: false }));
}

export function nodeOf(cluster: RunningCluster, name: string): GateNode {
  const node = cluster.nodes.find((candidate) => candidate.name === name);
  if (!node) throw new Error(`${name} is not a node of cluster ${cluster.name}`);
  return node;
}

export class ClusterTools {
  private readonly cluster: RunningCluster;
  private readonly signal?: AbortSignal;
  private readonly endpoints: ApiEndpoints;
  private kubeconfig?: KubeconfigText;

  /** @param signal cancels all calls */
  constructor(cluster: RunningCluster, signal?: AbortSignal) {
    this.cluster = cluster;
    this.signal = signal;
    this.endpoints = new ApiEndpoints(controlPlanesOf(cluster.nodes));
  }

  /** Runs `work` with the tools, and deletes the files with credentials afterwards. */
  async use<T>(work: (tools: Tools) => Promise<T>): Promise<T> {
    requireTools(this.cluster.talos);
    return withPrivateFolder(async ({ write }) => {
      const talosctl = await this.talosctl(write);
      // The kubeconfig is only written once, because rewriting it would truncate it while kubectl reads it.
      let api: Promise<KubernetesNodes> | undefined;
      const kubectl = () => {
        api ??= this.kubectl(talosctl, write).catch((error: unknown) => {
          api = undefined;
          throw error;
        });
        return api;
      };
      return work({ cluster: this.cluster, talosctl, write, kubectl });
    });
  }

  /** Returns whether an interrupted first `up` has left nodes without a cluster, so there is nothing to protect. */
  async notBootstrapped(talosctl: Talosctl): Promise<boolean> {
    const isEmpty = async (node: GateNode) => {
      if ((await bootstrapState([node], talosctl)) === "empty") return true;
      const stage = await observe(() => talosctl.stage(node));
      return stage.isKnown && ["maintenance", "installing"].includes(stage.value);
    };
    return (await Promise.all(controlPlanesOf(this.cluster.nodes).map(isEmpty))).every(Boolean);
  }

  private async talosctl(write: Tools["write"]): Promise<Talosctl> {
    const { talos, talosconfig, nodes, offline = [], answers } = this.cluster;
    const names = [...nodes, ...offline].map(({ name }) => name);
    try {
      return new Talosctl(talos, await write("talosconfig", await talosconfig()), this.signal, names, answers);
    } catch (error) {
      if (!(error instanceof MissingCredential)) throw error;
      return new MaintenanceTalosctl(talos, await write("talosconfig", noContexts), this.signal);
    }
  }

  private async kubectl(talosctl: Talosctl, write: Tools["write"]): Promise<KubernetesNodes> {
    this.kubeconfig ??= await queryControlPlanes(controlPlanesOf(this.cluster.nodes), (node) =>
      talosctl.kubeconfig(node),
    );
    const kubectl = kubectlFor(await write("kubeconfig", this.kubeconfig), this.signal);
    return new KubernetesNodes(this.endpoints.withFallback(kubectl));
  }
}

export interface RecoveryOptions {
  /** Health checks that the user has configured. @default none */
  healthChecks?: readonly HealthCheck[];
  /** Whether Ceph clusters of Rook and volumes of Longhorn are checked. @default false */
  storageChecks?: boolean;
}
