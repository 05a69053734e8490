/** Finds the VMs of planned nodes that a step can change without the provider. */

import type { Deployed } from "../../model/facts.ts";
import { observe } from "../../model/observation.ts";
import type { Client } from "../../proxmox/group-access.ts";
import { identifyVms, ownVm } from "../../proxmox/vms/identify-vms.ts";
import type { ListedGuest } from "../../proxmox/vms/vm-inventory.ts";
import { type PlannedNode, plannedClaim } from "./vm-claims.ts";

/** Returns the nodes' VMs, except any that can't be proven to be ours now, or that `maintain` has stopped or moved. */
export async function ownVmsOf<Node extends PlannedNode>(
  api: Client,
  nodes: readonly Node[],
  deployed: Deployed | undefined,
): Promise<{ node: Node; guest: ListedGuest }[]> {
  // No caller looks for a missing VM under another ID.
  const claims = nodes.flatMap((node) => {
    const claim = plannedClaim(deployed, node);
    return claim ? { ...claim, isNew: true as const, node } : [];
  });
  const seen = claims.length > 0 ? await observe(() => identifyVms(api, claims)) : undefined;
  return claims.flatMap((claim) => {
    const guest = seen?.isKnown ? ownVm(seen.value, claim) : undefined;
    return guest && !guest.maintainedHost ? { node: claim.node, guest } : [];
  });
}
