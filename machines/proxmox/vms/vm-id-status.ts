/**
 * Asks Proxmox VE whether a new guest can get a VM ID. The request needs no privilege, so it also finds the guests that
 * the credentials cannot see.
 * Source: github.com/proxmox/pve-manager, 9.3.1: PVE/API2/Cluster.pm (`nextid`); github.com/proxmox/pve-guest-common:
 * src/PVE/GuestID.pm.
 */
import { messageOf } from "../../../model/message.ts";
import { proxmoxFailedWith } from "../errors.ts";
import type { Client } from "../group-access.ts";

export type VmIdStatus =
  | { kind: "free" | "used" }
  /** No guest has the ID, but the datacenter option `next-id` of Proxmox VE 9.3 rejects it. */
  | { kind: "forbidden"; reason: string };

export const enforcedIdsHint = "remove `enforce=1` from `next-id` in /etc/pve/datacenter.cfg on a host";

/** @throws Error for any other answer, which leaves the status unknown */
export async function vmIdStatus(api: Pick<Client, "call">, vmId: number): Promise<VmIdStatus> {
  try {
    await api.call("GET", `/cluster/nextid?vmid=${vmId}`);
    return { kind: "free" };
  } catch (error) {
    if (proxmoxFailedWith(error, "used-id")) return { kind: "used" };
    if (!proxmoxFailedWith(error, "forbidden-id")) throw error;
    return { kind: "forbidden", reason: messageOf(error).replace(/.*(?=guest ID)/s, "") };
  }
}

/** Returns why a guest that is not listed can still have an ID; undefined if none has it. */
export function hiddenGuestReason(api: Pick<Client, "call">, vmId: number): Promise<string | undefined> {
  return vmIdStatus(api, vmId).then(
    ({ kind }) => (kind === "used" ? `a guest has the ID ${vmId}` : undefined),
    messageOf,
  );
}
