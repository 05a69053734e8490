/** Distinguishes the VMs that Orrery has created from the Talos VMs of other tools, without their stack files. */

import { observe } from "../../../model/observation.ts";
import type { ProxmoxApi } from "../../../proxmox/api.ts";
import { isNodeDescription } from "../../../proxmox/vms/vm-arguments.ts";
import type { Guest } from "../../plan/guards/proxmox/vm-id-conflicts.ts";

/** Returns the sorted names of the VMs that are nodes of Orrery's clusters, or of their downstream clusters. */
export async function ownVmsIn(guests: readonly Guest[], api: Pick<ProxmoxApi, "call">): Promise<string[]> {
  const found = await Promise.all(guests.map(async (guest) => ((await isOwn(guest, api)) ? [guest.name] : [])));
  return found.flat().sort();
}

async function isOwn({ host, vmId, tags = [] }: Guest, api: Pick<ProxmoxApi, "call">): Promise<boolean> {
  if (!tags.includes("talos")) return false;
  // The machines of downstream clusters keep the tags of their VM template.
  if (tags.some((tag) => tag.startsWith("orrery-"))) return true;
  const config = await observe(() => api.call<{ description?: string }>("GET", `/nodes/${host}/qemu/${vmId}/config`));
  // A VM that cannot be read counts as Orrery's, so that it does not lose its network or its boot image.
  return !config.isKnown || isNodeDescription(config.value.description ?? "");
}
