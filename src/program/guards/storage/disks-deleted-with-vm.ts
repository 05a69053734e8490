/**
 * Lists the disks that would be deleted with the VMs of removed nodes and templates, apart from their attached disks.
 */
import { type Finding, finding } from "../../../model/findings.ts";
import type { Observed } from "../../../model/observed.ts";
import type { OwnedVm } from "../../../operations/observed/owned-vms.ts";
import type { VmDeletions } from "../../../operations/observed/vm-deletions.ts";
import { storedVm } from "../../../operations/observed/vm-records.ts";

/** @param removed the VMs that this run deletes */
export async function deletedDisks(
  deletions: Pick<VmDeletions, "findings">,
  removed: readonly OwnedVm[],
  deployed: Observed,
  isRefreshed: boolean,
): Promise<Finding[]> {
  const found = removed.map(async (vm): Promise<Finding[]> => {
    const { claim, ownership } = vm;
    const stored = storedVm(deployed, claim.name) ?? {};
    if (ownership.kind !== "unknown")
      return deletions.findings(vm, { cause: "removal", deployed, stored, isRefreshed });
    const { live } = deployed.nodes.get(claim.name) ?? {};
    if (!live || live.isOffline) return [];
    const message = `cannot read which disks are deleted with the VM of ${claim.name}: ${ownership.reason}; remove the node when ${live.host} answers`;
    return [finding.unknown(message)];
  });
  return (await Promise.all(found)).flat();
}
