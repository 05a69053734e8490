import { featureParts } from "../../../features.ts";
import type { ListedGuest } from "../../../proxmox/vms/vm-inventory.ts";
import type { IdentifiedVms } from "../../../proxmox/vms/vm-ownership.ts";
import type { Control, Step } from "./evacuation.ts";
import type { HostedCluster, HostedNode, NodeFailure, PlacedNode } from "./hosted-cluster.ts";
import type { MigrationTargets } from "./migration-target.ts";

/** The members of `Hosting` for VMs that no state lists, because a cluster has created them for other clusters. */
export interface ManagedMachines {
  /** Returns whether a VM is such a machine, of any cluster. */
  recognizes(vm: ListedGuest): boolean;
  /** Finds the machines that a cluster has created. */
  find(hosted: HostedCluster, inventory: IdentifiedVms): ManagedMachine[];
  /** Moves them off a host for its maintenance, and back. */
  moves(hosted: HostedCluster, host: string): Moves;
  /** Starts them: `begin` runs before the cluster's own nodes start, and `finish` afterwards. */
  start(hosted: HostedCluster, startVm: StartVm): Start;
}

export interface ManagedMachine extends PlacedNode {
  /** Name of the cluster of which it is a node. */
  cluster: string;
}

interface Moves {
  plan(inventory: IdentifiedVms, targets?: MigrationTargets): Promise<{ steps: Step[]; problems: string[] }>;
  leave(control: Control): Promise<void>;
  return(signal: AbortSignal, done: (node: string) => void): Promise<void>;
}

/** Tries to start a VM for some seconds. */
export type StartVm = (node: HostedNode, seconds: number) => Promise<void>;

interface Start {
  begin(): Promise<void>;
  finish(): Promise<{ healthy: string[]; failures: NodeFailure[] }>;
}

export function managedMachines(): readonly ManagedMachines[] {
  return featureParts("hosting");
}

export function machinesManagedBy(hosted: HostedCluster, inventory: IdentifiedVms): ManagedMachine[] {
  return managedMachines().flatMap((each) => each.find(hosted, inventory));
}
