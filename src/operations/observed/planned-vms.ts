/** Finds the VMs of planned nodes, for steps that change them through the Proxmox VE API instead of through Pulumi. */

import type { Deployed } from "../../model/facts.ts";
import { observe } from "../../model/observation.ts";
import type { Client } from "../../proxmox/group-access.ts";
import { identifyVms } from "../../proxmox/vms/identify-vms.ts";
import type { ListedGuest } from "../../proxmox/vms/vm-inventory.ts";
import { ownershipOf } from "../../proxmox/vms/vm-ownership.ts";
import { type PlannedNode, plannedClaim } from "./vm-claims.ts";

/**
 * Returns the nodes' VMs, except any that can't be proven to be ours now, or that `maintain` has stopped or moved.
 * @param onUnknown receives each node whose VM cannot be read
 */
export async function ownVmsOf<Node extends PlannedNode>(
  api: Client,
  nodes: readonly Node[],
  deployed: Deployed | undefined,
  onUnknown?: (node: string, reason: string, cause?: unknown) => void,
): Promise<{ node: Node; guest: ListedGuest }[]> {
  // `isNew` skips the search for a missing VM under other IDs, which no caller needs.
  const claims = nodes.flatMap((node) => {
    const claim = plannedClaim(deployed, node);
    return claim ? { ...claim, isNew: true as const, node } : [];
  });
  if (claims.length === 0) return [];
  const seen = await observe(() => identifyVms(api, claims));
  return claims.flatMap((claim) => {
    const found = seen.isKnown ? ownershipOf(claim, seen.value) : { kind: "unknown" as const, reason: seen.reason };
    if (found.kind === "unknown") onUnknown?.(claim.node.name, found.reason, seen.isKnown ? undefined : seen.cause);
    return found.kind === "own" && !found.guest.maintainedHost ? { node: claim.node, guest: found.guest } : [];
  });
}
