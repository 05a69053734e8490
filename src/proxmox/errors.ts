/**
 * Classifies the errors that Proxmox VE reports with the same status, so that only their text tells them apart.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmox/api/client.go (missing objects).
 */
import { messageOf } from "../model/message.ts";

const kinds = {
  "missing-object": /does not exist|no such (resource|ha)/,
  "missing-ceph": /binary not installed|pveceph configuration not initialized/,
  "existing-object": /already exists/,
  "used-id": /already exists|is already in use/,
  "forbidden-id": /guest ID \d+ (was used before|.* of the next-id range)/,
  "token-needs-separation": /token policy requires privilege separation/,
  "token-needs-expiry": /token policy requires an expiration date/,
} satisfies Record<string, RegExp>;

/** @param error an error, or its message */
export function proxmoxFailedWith(error: unknown, kind: keyof typeof kinds): boolean {
  return kinds[kind].test(messageOf(error));
}
