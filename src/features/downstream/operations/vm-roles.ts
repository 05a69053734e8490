import { managementIdOf } from "../../../model/reserved-vm-ids.ts";
import type { ListedGuest } from "../../../proxmox/vms/vm-inventory.ts";

/** Returns the role of a VM that has the ID and the tags of a downstream machine. */
export function downstreamRoleOf({ isVm, vmId, tags }: ListedGuest): "controlplane" | "worker" | undefined {
  // A clone keeps the tags of its template.
  const isClone = isVm && tags.some((tag) => tag.startsWith("orrery-template"));
  if (!isClone || managementIdOf(vmId) === undefined) return undefined;
  if (tags.includes("control-plane")) return "controlplane";
  return tags.includes("workers") ? "worker" : undefined;
}
