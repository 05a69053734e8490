/** The arguments and helpers that the functions which build a `TalosCluster` share. */
import type * as pulumi from "@pulumi/pulumi";
import type { NodePlan } from "../../src/model/facts.ts";
import { hasResource } from "../../src/model/offline.ts";
import type { DeployedStack } from "../../src/operations/guards/deployed-stack.ts";
import type { StoreAccess } from "../../src/operations/snapshots/store.ts";
import type { PlannedSystems } from "../../src/operations/upgrade/catch-up.ts";
import type { ConfigurationArgs } from "./configurations.ts";

/** The complete arguments, from the plan, the image and the network. */
export interface TalosClusterArgs extends ConfigurationArgs {
  /** Resources that must exist before VMs are created and bare-metal machines are configured. */
  network: pulumi.Resource[];
  /** The Talos systems that the nodes must run. */
  systems: PlannedSystems;
  /** Folder for etcd snapshots. */
  snapshotFolder: string;
  /** Bucket that also receives the etcd snapshots. @default none */
  backupStore?: pulumi.Output<StoreAccess>;
  /** Cilium, if it is upgraded before the nodes. @default it is deployed after the nodes */
  cilium?: Promise<pulumi.Resource[]>;
  /** Resolves after `cilium`, to whether Pulumi has upgraded Cilium. @default the nodes do not wait for it */
  hasCilium?: () => Promise<boolean>;
  /**
   * New workers that can only boot once the cluster's Tinkerbell (its network boot server) runs. No add-on may wait for
   * them.
   * @default none
   */
  netboot?: { nodes: readonly string[]; tinkerbell: Promise<pulumi.Resource[]> };
  /** State of the stack. */
  deployedStack: DeployedStack;
  /** Whether the Orrery CLI runs the program, and so repairs the state before the update. @default false */
  correctsState?: boolean;
  /** Whether the run only installs the lost nodes, so that a snapshot of etcd can be restored. @default false */
  awaitsEtcd?: boolean;
  /** Whether the run records an existing cluster, whose VMs and network are not in the state yet. @default false */
  isImport?: boolean;
  /** Runs once before the first node gets another configuration, and can reject all changes. */
  beforeChanges: () => Promise<void>;
}

/** The complete arguments, and the component that the resources belong to. */
export interface ClusterContext extends TalosClusterArgs {
  name: string;
  parent: pulumi.Resource;
}

/** Returns the nodes that get a Pulumi resource of this type. An offline node only gets one that the state has. */
export function nodesWith(type: string, { facts, deployed }: TalosClusterArgs): NodePlan[] {
  return facts.nodes.filter((node) => hasResource(node, type, deployed));
}

/** Returns the resources of the nodes that do not wait for the cluster's own network boot server, Tinkerbell. */
export function withoutNetbooted(
  { netboot }: TalosClusterArgs,
  byNode: ReadonlyMap<string, pulumi.Resource>,
): pulumi.Resource[] {
  return [...byNode].flatMap(([node, resource]) => (netboot?.nodes.includes(node) ? [] : resource));
}

export function addressOf(node: NodePlan): string {
  return node.addresses[0] ?? "";
}
