/**
 * Finds the guests that refer to a VNet or a file. Proxmox VE deletes both without asking, and such a guest no longer starts.
 * Source: github.com/proxmox/pve-network, src/PVE/Network/SDN/VnetPlugin.pm (`on_delete_hook` only looks for subnets);
 * github.com/proxmox/pve-manager, PVE/API2/Cluster.pm (`resources` omits guests without `VM.Audit`).
 */
import type { Client } from "./group-access.ts";
import type { ListedGuest } from "./vms/vm-inventory.ts";

/** Returns `VM 200 "nas"`. */
export function describeGuest({ isVm, isTemplate, vmId, name }: ListedGuest): string {
  return `${isTemplate ? "template" : isVm ? "VM" : "container"} ${vmId}${name ? ` "${name}"` : ""}`;
}

/** Returns why the list of guests can be incomplete; undefined if it is complete. @param api of one Proxmox cluster */
export async function hiddenGuestsProblem(api: Client): Promise<string | undefined> {
  const granted = await api.call<Record<string, Record<string, number>>>("GET", "/access/permissions?path=/vms");
  // The value tells whether the privilege propagates.
  return granted["/vms"]?.["VM.Audit"] ? undefined : "the API token lacks `VM.Audit` on /vms";
}
