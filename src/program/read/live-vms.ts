/** Adds what Proxmox VE reports now to what the state says about the VMs of a cluster. */

import type { Deployed } from "../../model/facts.ts";
import { observe } from "../../model/observation.ts";
import type { MaybeObserved, Observed, ObservedNode } from "../../model/observed.ts";
import { nodeClaims } from "../../operations/observed/vm-claims.ts";
import { identifyVms } from "../../proxmox/vms/identify-vms.ts";
import type { VmControl } from "../../proxmox/vms/vm-control.ts";
import {
  gapIn,
  type Inventory,
  isHostOffline,
  isSameVm,
  type ListedGuest,
  type ListedHost,
  unavailableHosts,
} from "../../proxmox/vms/vm-inventory.ts";
import { marksIn } from "../../proxmox/vms/vm-marks.ts";
import { foreignGuestIn, ownershipOf } from "../../proxmox/vms/vm-ownership.ts";
import { type Guest, vmsOf } from "../plan/guards/proxmox/vm-id-conflicts.ts";

/**
 * @param guests as Pulumi's provider lists them, without those on offline hosts. They are used instead of `inventory`
 * for a new cluster, and if only the provider can reach the API
 * @param silent hosts whose endpoints are down
 */
export function withLiveVms(
  deployed: Deployed,
  guests: readonly Guest[],
  hosts: readonly string[],
  inventory: Inventory | undefined,
  silent: ListedHost[] = [],
): Observed {
  const read = vmsOf(deployed).length > 0 ? inventory : undefined;
  // Take the power state from `guests`, because the provider asks each host, and the inventory can be outdated.
  const runs = (id: number) => guests.some(({ vmId, isOff }) => vmId === id && !isOff);
  return withInventory(deployed, read ?? { ...inventoryOf(guests, hosts), hosts: silent }, runs);
}

/**
 * Adds to the deployed nodes whether their VMs are marked (with tags in Proxmox VE) as shut down or affected by host
 * maintenance. It works without Pulumi, and asks the hosts which VMs run, because the inventory's status can be ten
 * seconds old.
 */
export async function withCurrentMarks(deployed: Deployed, vms: VmControl, listed: Inventory): Promise<MaybeObserved> {
  const claims = nodeClaims(deployed, []);
  const isClaimed = (guest: ListedGuest): boolean => claims.some((claim) => isSameVm(guest, claim));
  if (!listed.guests.some((guest) => isClaimed(guest) && (guest.maintainedHost || guest.isShutDown))) return deployed;
  // Ignore VMs that aren't the cluster's own: a clone that has taken the ID of a lost VM has the same marks.
  const seen = await identifyVms(vms.api, claims, listed);
  const foreign = claims.map((claim) => foreignGuestIn(ownershipOf(claim, seen)));
  const inventory = { ...seen, guests: seen.guests.filter((guest) => !foreign.includes(guest)) };
  const own = inventory.guests.filter(isClaimed);
  const isOnline = (host: string) => inventory.hosts.some((each) => each.name === host && each.status !== "offline");
  const running = await Promise.all(
    own.map(async (vm) => {
      if (!isOnline(vm.host)) return false;
      const current = await observe(() => vms.isRunning(vm));
      return current.isKnown ? current.value : vm.status === "running";
    }),
  );
  return withInventory(deployed, inventory, (vmId) => own.some((vm, index) => vm.vmId === vmId && running[index]));
}

/** @param runs returns whether the VM with an ID runs */
function withInventory(deployed: Deployed, inventory: Inventory, runs: (vmId: number) => boolean): Observed {
  const nodes = [...deployed.nodes].map(([name, node]): [string, ObservedNode] => {
    if (node.host !== undefined && gapIn(inventory, node.host)) {
      return [name, { ...node, live: { host: node.host, isOffline: true, isRunning: false, isShutDown: false } }];
    }
    const guest = inventory.guests.find((each) => isSameVm(each, node));
    if (!guest) return [name, node];
    const { host, maintainedHost } = guest;
    const isOffline = isHostOffline(inventory, host);
    const isRunning = !isOffline && runs(guest.vmId);
    const isShutDown = guest.isShutDown === true && !isRunning;
    const mark = guest.isShutDown && isRunning ? { hasOldMark: true as const } : {};
    return [name, { ...node, live: { host, isOffline, isRunning, maintainedHost, isShutDown, ...mark } }];
  });
  const offlineHosts = inventory.hosts.flatMap(({ name, status }) => (status === "offline" ? name : []));
  return { ...deployed, nodes: new Map(nodes), unavailableHosts: unavailableHosts(inventory), offlineHosts };
}

function inventoryOf(guests: readonly Guest[], hosts: readonly string[]): Inventory {
  const listed = guests.map(({ kind, vmId, host, tags = [] }) => ({
    ...{ vmId, isVm: kind === "VM", host, tags, status: "unknown" },
    ...marksIn(tags, hosts),
  }));
  return { hosts: [], guests: listed };
}
