import type { Change } from "../../../../components/network/api-resources.ts";
import { memberComment, ownPrefix, ruleText, save, savedSet } from "./changes.ts";
import { type Policy, parseSaved, savedText } from "./options.ts";
import type { Firewall, FirewallRequests } from "./requests.ts";

/** The firewall that an earlier Orrery version has deployed with the resources of Pulumi's provider. */
export interface FormerFirewall extends Policy {
  ranges: string[];
  hasRules: boolean;
}

/**
 * Marks the entries of an earlier Orrery version as Orrery's own, with comments. Returns the changes, and the firewall
 * after them.
 */
export function takeOver(requests: FirewallRequests, found: Firewall, former: FormerFirewall) {
  const changes: Change[] = [];
  const members = found.members.map(({ cidr, comment }) => {
    if (comment || !former.ranges.includes(cidr)) return { cidr, comment };
    changes.push({ text: `~ comment of ${cidr}`, apply: () => requests.commentMember(cidr, memberComment) });
    return { cidr, comment: memberComment };
  });
  const rules = found.rules.map((rule) => {
    const isFormer = rule.action === "ACCEPT" && /^(host \S+|exit of the EVPN zone)$/.test(rule.comment ?? "");
    if (!former.hasRules || !isFormer) return rule;
    const comment = `${ownPrefix}${rule.comment}`;
    changes.push({ text: `~ comment of ${ruleText(rule)}`, apply: () => requests.rules.change(rule, { comment }) });
    return { ...rule, comment };
  });
  const { enable, policy_in } = found.options;
  const own = { enable, policy_in: former.inputPolicy ?? policy_in };
  const saved = parseSaved(found.sets[savedSet]) ?? { before: { enable, policy_in: "unknown" }, own };
  changes.push(...save(requests, found, saved));
  return { changes, firewall: { ...found, members, rules, sets: { ...found.sets, [savedSet]: savedText(saved) } } };
}
