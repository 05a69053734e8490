/**
 * Finds VMs that still have the Proxmox VE tag (the mark) with which the `shutdown` command notes that they are off on
 * purpose. A VM that its host has started since then keeps the tag, so its next crash would count as a shutdown.
 */

import type { MaybeObserved } from "../../model/observed.ts";
import type { VmAddress } from "../../proxmox/vms/vm-control.ts";

type MarkedVm = VmAddress & { node: string };

/**
 * Lists the VMs that run again, but still have the mark of a `shutdown`.
 * Returns none while a node is shut down: the `shutdown` can be in progress, and `power-on` removes all marks.
 */
export function vmsWithOldMarks(nodes: MaybeObserved["nodes"] = new Map()): MarkedVm[] {
  if ([...nodes.values()].some(({ live, isOffline }) => !isOffline && live?.isShutDown && !live.isOffline)) return [];
  return [...nodes]
    .flatMap(([node, { vmId, live }]) => (vmId && live?.hasOldMark ? { node, vmId, host: live.host } : []))
    .sort((a, b) => a.node.localeCompare(b.node));
}

export function describeOldMarks(vms: readonly MarkedVm[]): string {
  return `running VMs still have the tag of \`shutdown\` (${vms.map(({ node }) => node).join(", ")}), so a crash would count as a shutdown`;
}
