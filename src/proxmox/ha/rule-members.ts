/**
 * Detects VMs that an administrator has added to one of Orrery's HA rules, so that a change of the rule can be refused.
 * The Pulumi provider finds a rule by its name, overwrites all its members, and deletes it with them.
 */
import { proxmoxFailedWith } from "../errors.ts";
import type { Client } from "../group-access.ts";
import { readInventory } from "../vms/vm-inventory.ts";

/** Returns why a rule cannot be changed or deleted; undefined if it can. @param ownIds of the cluster's VMs */
export async function foreignMemberProblem(
  api: Client,
  name: string,
  ownIds: readonly number[],
): Promise<string | undefined> {
  const rule = await api.call<{ resources: string }>("GET", `/cluster/ha/rules/${name}`).catch((error: unknown) => {
    if (!proxmoxFailedWith(error, "missing-object")) throw error;
  });
  const idOf = (member: string): number => Number(member.replace(/^\w+:/, ""));
  const others = rule?.resources.split(",").filter((member) => !ownIds.includes(idOf(member))) ?? [];
  // A rule still lists a VM that was lost with its host, so only members that exist count.
  const { guests = [] } = others.length > 0 ? await readInventory(api) : {};
  const foreign = others.filter((member) => guests.some(({ vmId }) => vmId === idOf(member)));
  if (foreign.length === 0) return undefined;
  return `the HA rule ${name} also applies to ${foreign.join(", ")}, which this run would remove from it; in Proxmox VE, move your guests to a rule of their own`;
}
