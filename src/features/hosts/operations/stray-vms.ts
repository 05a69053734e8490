/** VMs of Orrery that no state lists: after a killed `up`, without a readable state, or of a stack that is unknown here. */

import { observe } from "../../../model/observation.ts";
import { hasPlannedIdentity } from "../../../proxmox/vms/planned-identity.ts";
import { clusterInDescription } from "../../../proxmox/vms/vm-arguments.ts";
import type { VmConfig, VmControl } from "../../../proxmox/vms/vm-control.ts";
import { isHostOffline, type ListedGuest } from "../../../proxmox/vms/vm-inventory.ts";
import type { IdentifiedVms, VmClaim } from "../../../proxmox/vms/vm-ownership.ts";
import {
  type HostedCluster,
  type HostedNode,
  isCopyOfNode,
  nodesOf,
  type PlacedNode,
  placedNodes,
  vmOfNode,
} from "./hosted-cluster.ts";
import { machinesManagedBy, managedMachines } from "./managed-machines.ts";

export interface StrayVm {
  vm: ListedGuest;
  /** Tag of the cluster that its description names. @default unknown */
  cluster?: string;
  /** Address of its cloud-init drive. @default unknown */
  address?: string;
  /** @default unknown */
  config?: VmConfig;
  /** Why its configuration cannot be read. @default it was read, or is not needed */
  problem?: string;
}

/** Returns the nodes of the clusters that have a VM, and their downstream machines. */
export function accountedVms(clusters: readonly HostedCluster[], inventory: IdentifiedVms): PlacedNode[] {
  return clusters.flatMap((each) => [...placedNodes(each, inventory), ...machinesManagedBy(each, inventory)]);
}

/**
 * Finds Orrery's VMs that belong to none of these clusters.
 * Other tools use the same tags, so the description of a node's VM decides if it can be read.
 */
export async function findStrayVms(
  clusters: readonly HostedCluster[],
  inventory: IdentifiedVms,
  vms: VmControl,
): Promise<StrayVm[]> {
  const offline = clusters.flatMap(({ cluster }) => cluster.offline?.map((node) => vmOfNode(inventory, node)));
  const accounted = new Set([...accountedVms(clusters, inventory).map(({ vm }) => vm), ...offline]);
  const candidates = inventory.guests.filter(
    (vm) => vm.isVm && !accounted.has(vm) && !isHostOffline(inventory, vm.host),
  );
  const found = candidates.map(async (vm): Promise<StrayVm[]> => {
    if (managedMachines().some((each) => each.recognizes(vm))) return [{ vm }];
    if (!vm.tags.includes("talos") || !roleOf(vm)) return [];
    const seen = await observe(() => vms.config(vm));
    if (!seen.isKnown) return [{ vm, problem: seen.reason }];
    const config = seen.value;
    const cluster = clusterInDescription(String(config.description));
    if (cluster === undefined) return [];
    if (clusters.some((each) => isCopyOfNode(each, config))) return [];
    const [, address] = /\bip6?=([\da-f.:]+)\//.exec(String(config.ipconfig0)) ?? [];
    return [{ vm, cluster, address, config }];
  });
  return (await Promise.all(found)).flat();
}

/** Returns the stray VMs that run. A VM whose state is unknown counts as running. @param host @default all */
export async function runningStrays(
  clusters: readonly HostedCluster[],
  inventory: IdentifiedVms,
  vms: VmControl,
  host?: string,
): Promise<StrayVm[]> {
  const strays = (await findStrayVms(clusters, inventory, vms)).filter(({ vm }) => vm.host === (host ?? vm.host));
  const runs = await Promise.all(strays.map(({ vm }) => mayRun(vm, vms)));
  return strays.filter((_, index) => runs[index]);
}

/**
 * Leaves out what can be a clone or a restored backup of a node, which must never start with the same address: a VM with
 * the name of another one, or one that is off although no command has stopped it.
 */
export async function withoutCopies(strays: readonly StrayVm[], hosted: HostedCluster, vms: VmControl) {
  const isNode = strays.map(async ({ vm }) => {
    if (nodesOf(hosted).some(({ name, vmId }) => name === vm.name && vmId !== undefined)) return false;
    return vm.isShutDown || vm.maintainedHost !== undefined || mayRun(vm, vms);
  });
  const answers = await Promise.all(isNode);
  return strays.filter((_, index) => answers[index]);
}

/**
 * Returns the stray VMs that are nodes of a cluster.
 * @param id of the cluster, which tells it from a namesake of another site; undefined if only the VMs tell it
 * @param claimFor returns what identifies a node's VM. A clone has the description and the tags too
 */
export function adoptedNodes(
  strays: readonly StrayVm[],
  tag: string,
  id: number | undefined,
  claimFor: (vm: { name: string; vmId: number; host: string }) => VmClaim,
): HostedNode[] {
  const named = strays.filter(({ cluster }) => cluster === tag);
  const idOf = ({ vmId }: ListedGuest) => Math.floor(vmId / 1000);
  if (id === undefined && new Set(named.map(({ vm }) => idOf(vm))).size > 1) return [];
  return named.flatMap(({ vm, address = "", config = {} }) => {
    const role = roleOf(vm);
    if (!role || !vm.name || idOf(vm) !== (id ?? idOf(vm))) return [];
    const place = { name: vm.name, vmId: vm.vmId, host: vm.host };
    const claim = claimFor(place);
    return hasPlannedIdentity(claim, config) ? { ...place, role, address, claim } : [];
  });
}

export function describeStray({ vm, cluster }: StrayVm): string {
  const origin = cluster ? `a node of cluster ${cluster}` : "a machine of Orrery";
  return `VM ${vm.vmId} on ${vm.host} is ${origin}, but no stack that can be read here has it`;
}

/** Falls back to the status in the list of guests, which is up to ten seconds old. */
async function mayRun(vm: ListedGuest, vms: VmControl): Promise<boolean> {
  const isRunning = await observe(() => vms.isRunning(vm));
  return isRunning.isKnown ? isRunning.value : vm.status !== "stopped";
}

function roleOf({ tags }: ListedGuest): HostedNode["role"] | undefined {
  return (["controlplane", "worker"] as const).find((role) => tags.includes(role));
}
