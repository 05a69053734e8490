/**
 * Removes lost disks from the state of a VM. For a disk that does not exist, a refresh reads an empty entry, or the
 * volume of a pod that has taken the disk's interface. With an empty entry, the provider fails after it has changed the
 * VM. With a pod's volume, it attaches that volume as the node's disk.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/vm/disk/disk.go (`Read`, `Update`) and
 * proxmoxtf/resource/vm/vm.go (`vmPlanDiskLocationAndSizeChanges`).
 */

import { isOfFamily } from "../../model/resource-types.ts";
import { isPodVolume } from "../../proxmox/vms/vm-changes.ts";
import type { Bag, DeploymentResource } from "../state/format.ts";
import { withoutTypeDescription } from "../state/private-fields.ts";

/**
 * Returns a resource without the entries of lost disks; the same object if nothing changes. An empty entry stays if
 * another disk follows it, because the new disk would otherwise get the volume at its position.
 * @param isImported whether the VM keeps its disks, and so gets no new one. @default as in the state
 */
export function withoutLostDisks(resource: DeploymentResource, isImported = keepsDisks(resource)): DeploymentResource {
  const { type, inputs, outputs } = resource;
  if (!isOfFamily(type, "proxmox") || !Array.isArray(outputs?.disks)) return resource;
  const disks: (Bag | null)[] = outputs.disks;
  const isOwn = disks.map((disk) => Boolean(disk?.interface) && !isPodVolume(disk?.pathInDatastore));
  const needsEntry = (index: number) => !isImported && index < isOwn.lastIndexOf(true);
  if (disks.every((disk, index) => isOwn[index] || (needsEntry(index) && !disk?.interface))) return resource;
  const entriesAt = (disk: unknown, index: number) => (isOwn[index] ? [disk] : needsEntry(index) ? [{}] : []);
  const corrected = ({ disks, ...others }: Bag = {}): Bag => ({
    ...withoutTypeDescription(others),
    ...(Array.isArray(disks) ? { disks: disks.flatMap(entriesAt) } : {}),
  });
  return { ...resource, inputs: corrected(inputs), outputs: corrected(outputs) };
}

function keepsDisks({ ignoreChanges }: DeploymentResource): boolean {
  // The VM of an offline node ignores everything, but only until it returns.
  return Array.isArray(ignoreChanges) && ignoreChanges.includes("disks") && !ignoreChanges.includes("*");
}
