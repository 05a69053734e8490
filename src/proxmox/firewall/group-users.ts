/**
 * Finds the rules that refer to a security group. Proxmox VE allows deleting a group that is in use, and those rules
 * then match nothing.
 * Source: github.com/proxmox/pve-firewall: src/PVE/API2/Firewall/Rules.pm (`delete_security_group`),
 * src/PVE/Firewall.pm (`generate_group_rules`).
 */
import { hasStatus } from "../../model/request-error.ts";
import { mapConcurrently } from "../../model/worker-pool.ts";
import type { Client } from "../group-access.ts";
import { describeGuest, hiddenGuestsProblem } from "../guest-references.ts";
import { readInventory } from "../vms/vm-inventory.ts";
import { guestRulesPath } from "./rule-requests.ts";
import type { Rule } from "./rules.ts";

const parallelReads = 8;

/**
 * Returns who uses a group: `VM 200 "nas"`. A host is skipped if it is offline, or if the token may not read its rules.
 * Tokens with the roles that Orrery creates may not.
 * @param api of one Proxmox cluster
 * @param isOwn returns whether Orrery deletes a guest's rule together with the group
 */
export async function findGroupUsers(
  api: Client,
  group: string,
  isOwn: (vmId: number, rule: Rule) => boolean,
): Promise<string[]> {
  const references = async (path: string) =>
    (await api.call<Rule[]>("GET", path)).filter(({ type, action }) => type === "group" && action === group);
  const [{ hosts, guests }, hidden] = await Promise.all([readInventory(api), hiddenGuestsProblem(api)]);
  const ofGuests = await mapConcurrently(guests, parallelReads, async (guest) =>
    (await references(guestRulesPath(guest))).some((rule) => !isOwn(guest.vmId, rule)) ? describeGuest(guest) : [],
  );
  const online = hosts.filter(({ status }) => status !== "offline");
  const ofHosts = await mapConcurrently(online, parallelReads, async ({ name }) => {
    const found = await references(`/nodes/${name}/firewall/rules`).catch((error: Error) =>
      hasStatus(error, 403) ? [] : Promise.reject(error),
    );
    return found.length > 0 ? `host ${name}` : [];
  });
  const ofDataCenter = (await references("/cluster/firewall/rules")).length > 0 ? ["the data center"] : [];
  return [...ofGuests, ...ofHosts, ...ofDataCenter, hidden ? "any guest that the API token cannot see" : []].flat();
}
