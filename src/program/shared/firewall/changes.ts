/**
 * Plans the changes of the data center's firewall. Orrery's own entries have a comment that starts with `orrery:`. The
 * firewall's options from before Orrery first changed them are saved in the comment of an empty IP set. Both kinds of
 * comment survive a lost Pulumi state.
 */

import type { Change, ChangePlan } from "../../../../components/network/api-resources.ts";
import { describeSetting } from "../../../model/answers.ts";
import {
  enabledOptions,
  isClosed,
  isOn,
  isSame,
  type Options,
  originalOptions,
  type Policy,
  parseSaved,
  type SavedOptions,
  savedText,
} from "./options.ts";
import { type Firewall, type FirewallRequests, type HostRule, isSameHostRule } from "./requests.ts";

export const ownPrefix = "orrery: ";
export const savedSet = "orrery-options";
export const memberComment = `${ownPrefix}firewall.managementRanges`;

export interface FirewallSettings extends Policy {
  /** Members of the IP set `management`. */
  ranges: string[];
  /** Rules that the hosts need unless the policy is ACCEPT. */
  rules: HostRule[];
  hasZone: boolean;
}

/**
 * Plans enabling the firewall. New entries are added before the input policy changes, and old ones are removed
 * afterwards, so that no administrator is locked out in between.
 */
export function enablingPlan(
  requests: FirewallRequests,
  found: Firewall,
  wanted: FirewallSettings,
  deployed?: Policy,
): ChangePlan {
  const now = found.options;
  const saved = parseSaved(found.sets[savedSet]);
  const options = enabledOptions(now, saved, wanted, deployed);
  const policy = options.policy_in === "unset" ? "DROP" : options.policy_in;
  const wasOff = !isOn(originalOptions(now, saved));
  if (wasOff && !isClosed(now) && isClosed(options) && wanted.inputPolicy === undefined) {
    const refusal = `the data center has the input policy ${policy} in a disabled firewall, and enforcing it could lock you out; set \`firewall.inputPolicy\``;
    return { changes: [], refusal };
  }
  if (!isOn(now) && found.otherPolicies.length > 0) {
    const refusal = `enabling the firewall of the data center would also enforce its ${found.otherPolicies.join(" and ")}, which can cut the hosts off; in Datacenter > Firewall > Options, change that to ACCEPT, or check the rules and enable the firewall yourself`;
    return { changes: [], refusal };
  }
  const isInherited = saved?.before.policy_in === "unknown" && isSame(options, saved.own);
  // Add no entries under an administrator's restrictive policy, because they would allow more than that policy does.
  const isForeign = isClosed(options) && wanted.inputPolicy !== options.policy_in && !isInherited;
  const entries = { ranges: wanted.ranges, rules: isClosed(options) ? wanted.rules : [] };
  const added = isForeign ? [] : additions(requests, found, entries);
  const isChanged = !isSame(now, options);
  const record = isChanged || !saved ? save(requests, found, { before: saved?.before ?? now, own: options }) : [];
  const warnings = [
    ...openingWarnings(now, options),
    isForeign &&
      (wanted.hasZone || wanted.inputPolicy !== undefined) &&
      `the firewall of the data center keeps its input policy ${policy} and gets no rules for the hosts; to add them, set ${describeSetting("firewall.inputPolicy", policy)}`,
    isClosed(now) &&
      added.length > 0 &&
      "the firewall of the data center gets entries that allow more access to the hosts",
  ].filter((warning) => warning !== false);
  const changes = [...record, ...added, ...setOptions(requests, now, options), ...removals(requests, found, entries)];
  return { changes, warnings };
}

/**
 * Plans the end of Orrery's control of the firewall: it restores the original options, and then removes Orrery's
 * entries. A firewall that Orrery has enabled stays enabled, with the policy ACCEPT. Guests, hosts and other sites may
 * rely on it by now, and a guest's firewall would still look enabled while it filters nothing.
 */
export function restoringPlan(requests: FirewallRequests, found: Firewall): ChangePlan {
  const now = found.options;
  const saved = parseSaved(found.sets[savedSet]);
  const original = originalOptions(now, saved);
  const staysOn = isOn(now) && !isOn(original);
  const options = staysOn ? { enable: now.enable, policy_in: "ACCEPT" } : original;
  const wasClosed = saved !== undefined && saved.before.policy_in !== "unknown" && isClosed(saved.before);
  const removed = removals(requests, found, { ranges: [], rules: [] });
  if (isClosed(options) && !wasClosed && removed.length > 0) {
    const warning = `the firewall of the data center keeps its input policy, and the entries with the comment "${ownPrefix.trim()}" that give you and the hosts access; delete them in Proxmox VE when they are no longer needed`;
    return { changes: [], warnings: [warning] };
  }
  const record = saved ? [{ text: `- IP set ${savedSet}`, apply: () => requests.deleteSet(savedSet) }] : [];
  const changes = [...setOptions(requests, now, options), ...removed, ...record];
  const left =
    "the firewall of the data center stays enabled, with the input policy ACCEPT; if no guest or host uses it, you can disable it in Datacenter > Firewall > Options";
  return { changes, warnings: [...openingWarnings(now, options), ...(staysOn ? [left] : [])] };
}

function openingWarnings(now: Options, next: Options): string[] {
  if (!isClosed(now) || isClosed(next)) return [];
  return ["the input policy of the data center changes to ACCEPT, which opens all ports of the hosts"];
}

function setOptions(requests: FirewallRequests, now: Options, next: Options): Change[] {
  const lines = (["enable", "policy_in"] as const).flatMap((key) =>
    now[key] === next[key] ? [] : `~ ${key}: ${now[key]} -> ${next[key]}`,
  );
  return lines.length > 0 ? [{ text: lines.join("\n"), apply: () => requests.setOptions(next) }] : [];
}

export function save(requests: FirewallRequests, { sets }: Firewall, saved: SavedOptions): Change[] {
  const comment = savedText(saved);
  if (sets[savedSet] === comment) return [];
  // If an administrator has a set with this name, try to create it anyway, so that Proxmox VE refuses the request.
  const exists = parseSaved(sets[savedSet]) !== undefined;
  const text = `${exists ? "~" : "+"} IP set ${savedSet}, which records the previous options`;
  return [{ text, apply: () => requests.writeSet(savedSet, comment, exists) }];
}

type Entries = Pick<FirewallSettings, "ranges" | "rules">;

function additions(requests: FirewallRequests, found: Firewall, { ranges, rules }: Entries): Change[] {
  const set = { text: "+ IP set management", apply: () => requests.writeSet("management", memberComment, false) };
  return [
    ...(ranges.length > 0 && found.sets.management === undefined ? [set] : []),
    ...ranges
      .filter((range) => !found.members.some(({ cidr }) => cidr === range))
      .map((range) => ({ text: `+ ${memberText(range)}`, apply: () => requests.addMember(range, memberComment) })),
    ...rules
      .filter((rule) => !found.rules.some((each) => each.enable && isSameHostRule(each, rule)))
      .map((rule) => ({ text: `+ ${ruleText(rule)}`, apply: () => requests.rules.add(rule) })),
  ];
}

function removals(requests: FirewallRequests, found: Firewall, { ranges, rules }: Entries): Change[] {
  const members = found.members.filter(({ cidr, comment }) => isOwn(comment) && !ranges.includes(cidr));
  const isEmptied = ranges.length === 0 && members.length === found.members.length && isOwn(found.sets.management);
  return [
    ...found.rules
      .filter((each) => isOwn(each.comment) && !rules.some((rule) => isSameHostRule(each, rule)))
      .map((rule) => ({ text: `- ${ruleText(rule)}`, apply: () => requests.rules.delete(rule) })),
    ...members.map(({ cidr }) => ({ text: `- ${memberText(cidr)}`, apply: () => requests.deleteMember(cidr) })),
    ...(isEmptied ? [{ text: "- IP set management", apply: () => requests.deleteSet("management") }] : []),
  ];
}

function isOwn(comment: string | undefined): boolean {
  return comment?.startsWith(ownPrefix) === true;
}

function memberText(range: string): string {
  return `${range} in the IP set management`;
}

export function ruleText({ source, iface }: HostRule): string {
  return `rule that accepts ${source ?? iface}`;
}
