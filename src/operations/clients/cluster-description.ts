/** Describes a running cluster: its nodes, and where its credentials come from. `LiveCluster` sends requests to it. */
import type { KubeconfigText } from "../../model/kubeconfig.ts";
import { controlPlanesOf, type EtcdHealth, type GateNode } from "./cluster-nodes.ts";
import type { SharedAnswers } from "./shared-answers.ts";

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

/** Returns the offline control planes as unhealthy etcd members. They count as unhealthy even if they answer. */
export function offlineMembers({ offline = [] }: RunningCluster): EtcdHealth[] {
  return controlPlanesOf(offline).map((node) => ({ node, healthy: false }));
}

export function nodeOf(cluster: RunningCluster, name: string): GateNode {
  const node = cluster.nodes.find((candidate) => candidate.name === name);
  if (!node) throw new Error(`${name} is not a node of cluster ${cluster.name}`);
  return node;
}
