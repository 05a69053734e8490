import { randomUUID } from "node:crypto";
import type { KubernetesObject } from "../talos/interface.ts";

/** The values that Talos has last set on a node, and the keys that it owns. */
interface TalosMetadata {
  /** Talos tries again after a boot or a change of its configuration. */
  attempt: string;
  owned: Record<"labels" | "annotations" | "taints", string[]>;
}

/** State of a workload: requirements of its pods, and when they are ready. */
export interface WorkloadState {
  hostNetwork: boolean;
  /** Pod security level that its pods need. */
  needsLevel: string;
  /** Secrets that its pods mount; without them they do not start. */
  needsSecrets: string[];
  /** Labels of the nodes that can run its pods. @default all nodes */
  nodeSelector?: Record<string, unknown>;
  /** Values of its chart, if its simulated controller reads them. @default none */
  values?: Record<string, unknown>;
  /** Whether its pods only become ready once the cluster has DNS. @default false */
  needsDns?: boolean;
  /** Whether its pods run on nodes that the cloud provider has not initialized. @default false */
  toleratesUninitialized?: boolean;
  /** Whether its first start needs an operator that does not run on such nodes. @default false */
  lacksOperator?: boolean;
  /** Whether all of its pods can be unavailable in a rollout. @default false */
  isOptional?: boolean;
  /** Time when its pods are ready; absent if they cannot start. */
  readyAtMs?: number;
  /** Whether the job of a delivery engine's chart has run. */
  jobDone?: boolean;
}

export interface ObjectReference {
  apiVersion: string;
  kind: string;
  name: string;
  namespace?: string;
}

/** Problem that prevents an engine from continuing. */
export interface Problem {
  reason: string;
  message: string;
}

/** Progress of a delivery engine for one of its objects. */
export interface DeliveryState {
  /** Current specification; a change starts over. */
  spec: string;
  phase: "fetching" | "waiting" | "ready" | "failed";
  sinceMs: number;
  problem?: Problem;
  /** Keys of the workloads that it has created. */
  workloads: string[];
  /** Helm release; absent if the object only applies other objects. */
  release?: { name: string; namespace: string };
  /** Whether a profile of Sveltos manages its release, or waits for another profile to leave it. */
  claim?: "manager" | "queued";
  /** Other objects that it has created. */
  objects?: ObjectReference[];
  /** Separate object with the status. */
  report?: ObjectReference;
  /** Whether deployed resources are kept when the object is deleted. */
  onDelete: "keep" | "remove";
}

/** Progress of an engine with a Git repository. */
export interface GitState extends Pick<DeliveryState, "spec" | "problem" | "onDelete"> {
  /** Time of the last poll; absent before the first. */
  lastPollMs?: number;
  /** Last known commit; absent if there is none. */
  commit?: string;
  /** Commit that was applied to the cluster. */
  applied?: string;
  objects: ObjectReference[];
  /** Time of the next retry; absent if there is none. */
  retryAtMs?: number;
  /** Number of failed attempts for the same commit. */
  failures?: number;
  /** Whether a sync is in progress. */
  syncing?: boolean;
  /** Revision of the cluster's state at the last comparison. */
  seen?: number;
}

export interface MachineState {
  /** Object key of the control plane or the deployment that it belongs to. */
  owner: string;
  cluster: string;
  /** Changes if the machine must be replaced. */
  revision: string;
  createdMs: number;
  /** VM on the hypervisor; absent until it is created. */
  vm?: { hypervisor: string; id: string; sinceMs: number; isUnconfigured?: boolean };
  /** Key of the Talos machine in its VM. @default it has no Talos */
  talos?: string;
  /** @default it has no Talos */
  address?: string;
  /** Details that the node of a machine without Talos reports. @default nothing */
  versions?: { talosVersion: string; kubeletVersion: string };
  /** Whether its Talos has registered a node. @default false */
  hasJoined?: true;
  problem?: string;
  /** Whether the provider has given up creating its VM. @default false */
  hasFailed?: true;
  /** Set for a control plane whose host name differs from the one that its infrastructure reports. */
  member?: "misnamed" | "removed";
  /** Time since when the node has not been ready. */
  unreadySinceMs?: number;
  deletingSinceMs?: number;
}

export interface ClusterApiState {
  machines: Record<string, MachineState>;
  /** Number of created machines, for unique names. */
  made: number;
  /** UIDs of the clusters whose etcd the provider has started. @default none */
  bootstrapped?: string[];
}

/** Progress of the Cluster API operator with a provider that it has installed. */
export interface ProviderState {
  version: string;
  /** Generations of the object that is installed, and of its condition `Ready`. */
  generation: number;
  readyGeneration: number;
  /** Start of the current upgrade. @default none is in progress */
  sinceMs?: number;
  /** Whether a download has failed since the last installation. @default false */
  hasFailed?: true;
}

export interface Leadership {
  identity: string;
  node: string;
  container: string;
  sinceMs: number;
  renewedMs: number;
}

export interface ClusterState {
  /** What Rook's operator had seen when it last searched for disks, by namespace. @default it never has */
  rookTriggers?: Record<string, string>;
  /** By `<Kind>.<group>/<namespace>/<name>`; secret data is stored as digests. */
  objects: Record<string, KubernetesObject>;
  /** By the key of the object. */
  workloads: Record<string, WorkloadState>;
  /** The objects of simulated charts do not describe their pods, so a workload that is created again gets this state. */
  deletedWorkloads?: Record<string, WorkloadState>;
  /** Custom resource definitions as `<group>/<version>/<Kind>` with true for namespaced kinds. */
  definitions: Record<string, boolean>;
  /** Definitions that a workload registers when it starts, by the workload's key. */
  pendingDefinitions: Record<string, Record<string, boolean>>;
  /** Progress of delivery engines, by the key of their object. */
  deliveries?: Record<string, DeliveryState>;
  /** Progress of engines that read Git, by the key of their object. */
  git?: Record<string, GitState>;
  clusterApi?: ClusterApiState;
  /** By the UID of the provider. */
  providers?: Record<string, ProviderState>;
  /** Time until which the Cluster API operator cannot download an upgrade. Tests set it. @default it can */
  downloadsFailUntilMs?: number;
  /** What Talos has deployed at the first start of a downstream cluster. */
  bootstrap?: { cluster?: string | undefined; hasDns: boolean; hasCloudProvider: boolean };
  /** Last applied manifests of provider-kubernetes, by the key of their `Object`. */
  crossplane?: { applied: Record<string, KubernetesObject> };
  /** Fields of managers whose names begin with `kubectl`, by object key; Flux reverts them. */
  byKubectl?: Record<string, Record<string, unknown>>;
  /** Keys of the objects that the Kubernetes provider has written. */
  byProvider?: Record<string, true>;
  /** Masked values of the Secrets with encryption keys, by their digests. */
  encryptionKeys?: Record<string, string>;
  /** Namespaces that are being deleted, with the earliest time of their removal. */
  terminating?: Record<string, number>;
  /** Leaders of the controller manager and the scheduler, by the name of their lease. */
  leaders?: Record<string, Leadership>;
  /** Names of cordoned nodes. */
  unschedulable: string[];
  /** Time at which Talos has cordoned a node for a shutdown. @default none */
  cordonedByTalos?: Record<string, number>;
  /** By the name of the node. @default Talos has set nothing yet */
  talosMetadata?: Record<string, TalosMetadata>;
  /** Deletion time of nodes by name. A node is registered again when its kubelet restarts. */
  deletedNodes: Record<string, number>;
  /** Deprecated APIs that clients have requested, and the control plane whose API server has answered. @default none */
  deprecatedApis?: { node: string; group: string; version: string; resource: string; removedRelease: string }[];
  /** Incremented with every write. */
  revision: number;
}

declare module "../world/state.ts" {
  interface WorldParts {
    kubernetes: { clusters: Record<string, ClusterState> };
  }
}

const initialNamespaces = ["default", "kube-node-lease", "kube-public", "kube-system"];

export function newCluster(): ClusterState {
  const objects: Record<string, KubernetesObject> = {};
  for (const name of initialNamespaces) {
    objects[`Namespace.//${name}`] = {
      apiVersion: "v1",
      kind: "Namespace",
      metadata: { name, uid: randomUUID(), resourceVersion: "1", labels: { "kubernetes.io/metadata.name": name } },
      status: { phase: "Active" },
    };
  }
  return {
    objects,
    workloads: {},
    definitions: {},
    pendingDefinitions: {},
    unschedulable: [],
    deletedNodes: {},
    byProvider: {},
    revision: 1,
  };
}
