/** What the steps of `TalosCluster` are built from. */
import type * as pulumi from "@pulumi/pulumi";
import type { AddonPlan } from "../../catalogue/addon.ts";
import type { NodePlan } from "../../model/facts.ts";
import type { MaybeObserved } from "../../model/observed.ts";
import { hasResource } from "../../model/offline.ts";
import type { StoreAccess } from "../../operations/backup/store.ts";
import type { DeployedStack } from "../../operations/guards/deployed-stack.ts";
import type { PlannedSystems } from "../../operations/upgrade/catch-up.ts";
import type { ConfigurationArgs } from "./configurations.ts";

/** The arguments of a program that passes no `plan`. */
export interface TalosClusterArgs extends ConfigurationArgs {
  /** Add-ons whose settings the machines get, unless `requirements` is set. @default none */
  addons?: readonly AddonPlan[];
  /** Resources that must exist before VMs are created and bare-metal machines are configured. */
  network: pulumi.Resource[];
  /** Systems that the nodes must run. @default they are only checked during an upgrade */
  systems?: PlannedSystems;
  /** Folder for snapshots of etcd. @default `.orrery/snapshots` */
  snapshotFolder?: string;
  /** Bucket that also receives them. @default none */
  backupStore?: pulumi.Output<StoreAccess>;
  /** Cilium, if it is upgraded before the nodes. @default it is deployed after the nodes */
  cilium?: Promise<pulumi.Resource[]>;
  /** New workers that can only boot once the cluster's Tinkerbell runs, so that no add-on may wait for them. @default none */
  netboot?: { nodes: readonly string[]; tinkerbell: Promise<pulumi.Resource[]> };
  /** State of the stack. @default empty */
  deployedStack?: DeployedStack;
  /** Whether the Orrery CLI corrects the state before it deploys. @default false */
  correctsState?: boolean;
  /** Whether the run only installs the lost nodes, so that a snapshot of etcd can be restored. @default false */
  awaitsEtcd?: boolean;
  /** @deprecated Use `deployedStack`. */
  destroying?: boolean;
  /** Runs once before the first node gets another configuration, and can reject all changes. @default nothing */
  beforeChanges?: () => Promise<void>;
}

/** The arguments from the plan, the image and the network. Nothing that a guard needs is optional. */
export interface CompleteClusterArgs extends TalosClusterArgs {
  requirements: NonNullable<TalosClusterArgs["requirements"]>;
  snapshotFolder: string;
  deployedStack: DeployedStack;
  beforeChanges: () => Promise<void>;
}

/** The complete arguments, and the component that the resources belong to. */
export interface ClusterContext extends CompleteClusterArgs {
  name: string;
  parent: pulumi.Resource;
  /** `deployed`, completed from the state of the stack. */
  state: Promise<MaybeObserved>;
}

/** Returns the nodes that have a resource of a type. An offline node only has those that are in the state. */
export function nodesWith(type: string, { facts, deployed }: TalosClusterArgs): NodePlan[] {
  return facts.nodes.filter((node) => hasResource(node, type, deployed));
}

/** Returns the resources of the nodes that do not wait for the cluster's own Tinkerbell. */
export function withoutNetbooted(
  { netboot }: TalosClusterArgs,
  byNode: ReadonlyMap<string, pulumi.Resource>,
): pulumi.Resource[] {
  return [...byNode].flatMap(([node, resource]) => (netboot?.nodes.includes(node) ? [] : resource));
}

export function addressOf(node: NodePlan): string {
  return node.addresses[0] ?? "";
}
