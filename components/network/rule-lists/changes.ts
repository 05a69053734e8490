/**
 * Plans changes of the rules of a security group or a VM through the REST API. Only Orrery's own rules change.
 * Source: github.com/proxmox/pve-firewall, src/PVE/API2/Firewall: Groups.pm and Rules.pm.
 */
import { upWithRefresh } from "../../../src/config/command-name.ts";
import { findGroupUsers } from "../../../src/proxmox/firewall/group-users.ts";
import { groupsPath, guestRulesPath, RuleRequests } from "../../../src/proxmox/firewall/rule-requests.ts";
import { describeRule, type Rule, without } from "../../../src/proxmox/firewall/rules.ts";
import { enableVmFirewall } from "../../../src/proxmox/firewall/vm-filter.ts";
import type { Client } from "../../../src/proxmox/group-access.ts";
import type { Change, ChangePlan } from "../api-resources.ts";
import { foreignGroupText } from "../firewall.ts";
import { type FoundList, foreignRules, isForeignGroup, type KnownList, ownRules, ruleChanges } from "./ownership.ts";

/** A list of firewall rules, with the security group or VM that it belongs to. */
export interface RuleList extends KnownList {
  /** API client for the Proxmox cluster that has the list. */
  api: Client;
  owner: { group: string } | { host: string; vmId: number };
}

/** Returns whether a guest's rule is one that Orrery deletes together with the security group. */
export type OwnReference = (vmId: number, rule: Rule) => boolean;

function pathOf({ owner }: RuleList): string {
  return "group" in owner ? `${groupsPath}/${owner.group}` : guestRulesPath(owner);
}

export function describeList({ owner }: RuleList): string {
  return "group" in owner ? `the security group ${owner.group}` : `VM ${owner.vmId}`;
}

/** Reads a list of rules from Proxmox VE; undefined if its security group does not exist. */
export async function readList(list: RuleList): Promise<FoundList | undefined> {
  const { api, owner } = list;
  const read = () => new RuleRequests(api, pathOf(list)).list();
  if (!("group" in owner)) return { rules: await read() };
  const groups = await api.call<{ group: string; comment?: string }[]>("GET", groupsPath);
  const found = groups.find(({ group }) => group === owner.group);
  return found && { comment: found.comment, rules: await read() };
}

/** Plans an update of Orrery's rules. New rules are added before old ones are deleted, so no connection is dropped. */
export async function planRules(list: RuleList): Promise<ChangePlan> {
  const { api, owner, comment = "" } = list;
  const found = await readList(list);
  if (!found) throw new Error(`${describeList(list)} does not exist; run ${upWithRefresh()} to create it again`);
  if ("group" in owner && isForeignGroup(list, found))
    return { changes: [], refusal: foreignGroupText(owner.group, comment, list.stored !== undefined) };
  const { added, removed } = ruleChanges(list, found.rules);
  const requests = new RuleRequests(api, pathOf(list));
  const add = async (rule: Rule) => {
    await requests.add(rule, ownRules(list));
    if (!("group" in owner)) await enableVmFirewall(api, owner.host, owner.vmId);
  };
  const additions = added.map((rule) => ({ text: `+ ${ruleText(list, rule)}`, apply: () => add(rule) }));
  return { changes: [...additions, ...deletions(list, removed)] };
}

/**
 * Plans the deletion of Orrery's rules, and of their security group if it ends up empty. A group in use is left alone.
 */
export async function planRemoval(list: RuleList, isOwn: OwnReference): Promise<ChangePlan> {
  const { api, owner } = list;
  const found = await readList(list);
  if (!found || isForeignGroup(list, found)) return { changes: [] };
  const foreign = foreignRules(list, found);
  const changes = deletions(list, without(found.rules, foreign));
  if (!("group" in owner)) return { changes };
  const stays = (reason: string) => [
    `${describeList(list)} is not deleted, because ${reason}; delete it in Datacenter > Firewall > Security Group when it is no longer needed`,
  ];
  const users = await findGroupUsers(api, owner.group, isOwn);
  if (users.length > 0) return { changes: [], warnings: stays(`${users.join(", ")} can still use it`) };
  if (foreign.length > 0) return { changes, warnings: stays(`it has ${describeForeign(foreign)}`) };
  const group = { text: `- security group ${owner.group}`, apply: () => api.call("DELETE", pathOf(list)) };
  return { changes: [...changes, group] };
}

/**
 * Returns why Pulumi's Proxmox VE provider must not update a list; undefined if it can.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/firewall/rules.go (`RulesUpdate`).
 * @param wanted the rules that the provider would write, after the user's transforms
 */
export async function updateProblem(list: RuleList, wanted: readonly Rule[]): Promise<string | undefined> {
  const found = await readList(list);
  if (!found) return undefined;
  if ("group" in list.owner && isForeignGroup(list, found))
    return foreignGroupText(list.owner.group, list.comment ?? "", true);
  const lost = without(foreignRules(list, found), wanted);
  if (lost.length === 0) return undefined;
  return `updating the firewall of ${describeList(list)} would delete ${describeForeign(lost)}; run \`up\` again, and if that is refused too, add them to its rules in your program's transforms`;
}

function describeForeign(rules: readonly Rule[]): string {
  return `rules that Orrery did not add: ${rules.map(describeRule).join(", ")}`;
}

function deletions(list: RuleList, rules: readonly Rule[]): Change[] {
  const requests = new RuleRequests(list.api, pathOf(list));
  return rules.map((rule) => ({ text: `- ${ruleText(list, rule)}`, apply: () => requests.delete(rule) }));
}

function ruleText(list: RuleList, rule: Rule): string {
  return `rule of ${describeList(list)}: ${describeRule(rule)}`;
}
