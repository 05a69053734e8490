/** Names the detached disks of removed nodes and templates, and those that were attached by hand. Pure functions. */
import type { Observed } from "../../../model/observed.ts";
import { type DeletedDisk, disksDeletedWith } from "../../../operations/observed/deleted-disks.ts";
import type { OwnedVm } from "../../../operations/observed/owned-vms.ts";

/** @param removed the VMs that this run deletes */
export function deletedDisks(removed: readonly OwnedVm[], deployed: Observed): DeletedDisk[] {
  return removed.flatMap(({ claim: { name, vmId }, ownership }): DeletedDisk[] => {
    if (ownership.kind === "own")
      return disksDeletedWith({ name, vmId, config: ownership.guest.config }, deployed, "removal");
    const { live } = deployed.nodes.get(name) ?? {};
    if (ownership.kind !== "unknown" || !live || live.isOffline) return [];
    const message = `cannot read which disks are deleted with the VM of ${name}: ${ownership.reason}; remove the node when ${live.host} answers`;
    return [{ message, isRefused: true }];
  });
}
