/** The API token needs a further role for VMs that no state lists, because they are in another pool. */
import { messageOf } from "../../../model/message.ts";
import { hasStatus } from "../../../model/request-error.ts";

export const roleHint =
  "give the API token the role OrreryVMs on the pool of the downstream clusters, see docs/security.md#create-the-proxmox-api-tokens";

/** Returns the error of a request for a downstream machine, with a hint if the token may not change it. */
export function explainRefusal(error: unknown): string {
  return hasStatus(error, 403) ? `${messageOf(error)}; ${roleHint}` : messageOf(error);
}
