/** The API token needs a further role for VMs that no state lists, because they are in another pool. */
import { messageOf } from "../../../model/message.ts";
import { hasStatus } from "../../../model/request-error.ts";
import { clientOf } from "../../../proxmox/group-access.ts";
import type { VmAddress, VmControl } from "../../../proxmox/vms/vm-control.ts";

export const roleHint =
  "give the API token the role OrreryVMs on the pool of the downstream clusters, see docs/security.md#create-the-proxmox-api-tokens";

/** Returns whether the token has the privilege to start a VM. @throws Error if Proxmox VE does not answer */
export async function hasStartPrivilege({ api }: VmControl, { vmId, host }: VmAddress): Promise<boolean> {
  const path = `/vms/${vmId}`;
  const query = new URLSearchParams({ path });
  const granted = await clientOf(api, host).call<Record<string, object>>("GET", `/access/permissions?${query}`);
  return "VM.PowerMgmt" in (granted[path] ?? {});
}

/** Returns the error of a request for a downstream machine, with a hint if the token may not change it. */
export function explainRefusal(error: unknown): string {
  return hasStatus(error, 403) ? `${messageOf(error)}; ${roleHint}` : messageOf(error);
}
