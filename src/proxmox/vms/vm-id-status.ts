/**
 * Asks Proxmox VE whether a new guest can get a VM ID. The request needs no privilege, so it also finds the guests that
 * the credentials cannot see.
 * Source: github.com/proxmox/pve-manager, 9.3.1: PVE/API2/Cluster.pm (`nextid`, `get_options`);
 * github.com/proxmox/pve-guest-common: src/PVE/GuestID.pm.
 */
import { messageOf } from "../../model/message.ts";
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

/** The datacenter option `next-id`. Flags are 0 or 1, and all values can be numbers or text. */
export type NextIdOption = Partial<Record<"lower" | "upper" | "enforce" | "unique", number | string>>;

const largestVmId = 999_999_999;

/**
 * Returns why Proxmox VE can reject the ID of an existing VM once that is deleted; undefined if a new VM can have it again.
 * @throws Error if it does not answer
 */
export async function reuseProblem(api: Pick<Client, "call">, vmId: number): Promise<string | undefined> {
  const { "next-id": option } = await api.call<{ "next-id"?: NextIdOption }>("GET", "/cluster/options");
  if (!option) {
    // Without `Sys.Audit`, the answer lacks the option. So try the largest ID, which an enforced range rejects.
    const { kind } = await vmIdStatus(api, largestVmId);
    return kind === "forbidden" ? "`next-id` is enforced, and only a token with Sys.Audit on / can read it" : undefined;
  }
  const { enforce, unique, lower = 100, upper = 1_000_000 } = option;
  if (!Number(enforce)) return undefined;
  if (Number(unique)) return "`next-id` forbids IDs that were used before";
  const isInRange = vmId >= Number(lower) && vmId < Number(upper);
  return isInRange ? undefined : `\`next-id\` only allows IDs from ${lower} to ${Number(upper) - 1}`;
}
