/**
 * How the provider writes a list of firewall rules. It takes every rule in the list for its own.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/firewall/rules.go.
 */
import type { Properties } from "../../protocol/properties.ts";
import type { DataCenter } from "../datacenter.ts";
import { type RuleList, validateRule } from "../firewall.ts";

const signature = ["securityGroup", "type", "action", "dest", "dport", "source", "sport", "proto", "macro", "iface"];

function signatureOf(rule: Properties): string {
  return signature.map((key) => rule[key] ?? "").join(":");
}

/** `RulesCreate`. Proxmox VE inserts each rule first. The provider continues after an error. */
export async function createRules(dataCenter: DataCenter, list: RuleList, rules: Properties[]): Promise<void> {
  if (list.rules().length > 0) throw new Error("Existing rules detected. Aborting...");
  const errors: unknown[] = [];
  for (const rule of rules.toReversed()) await insert(dataCenter, list, rule).catch((error) => errors.push(error));
  if (errors.length > 0) throw errors[0];
}

/**
 * `RulesUpdate`: creates the rules that the state lacks, moves the wanted ones to the top, and deletes all others.
 * @param stored rules in the state
 */
export async function updateRules(dataCenter: DataCenter, list: RuleList, stored: Properties[], rules: Properties[]) {
  const { route, subject } = list;
  const known = stored.map(signatureOf);
  for (const rule of rules) {
    const index = known.indexOf(signatureOf(rule));
    if (index < 0) await insert(dataCenter, list, rule);
    else known.splice(index, 1);
  }
  for (const [pos, rule] of rules.entries()) {
    await dataCenter.call(`PUT ${route}/{pos}`, subject, () => {
      const now = list.rules().findIndex((each, index) => index >= pos && signatureOf(each) === signatureOf(rule));
      if (now < 0) {
        const place = `at or after position ${pos} during repositioning`;
        throw new Error(`could not find rule with signature "${signatureOf(rule)}" ${place}`);
      }
      list.rules().splice(now, 1);
      list.rules().splice(pos, 0, rule);
    });
  }
  await dataCenter.call(`DELETE ${route}/{pos}`, subject, () => list.rules().splice(rules.length));
}

/** `RulesDelete`: deletes whatever is at the positions in the state. */
export async function deleteRules(dataCenter: DataCenter, list: RuleList, stored: Properties[]): Promise<void> {
  await dataCenter.call(`DELETE ${list.route}/{pos}`, list.subject, () => {
    if (stored.length > 0) list.rules().splice(0, stored.length);
  });
}

async function insert(dataCenter: DataCenter, list: RuleList, rule: Properties): Promise<void> {
  await dataCenter.call(`POST ${list.route}`, list.subject, () => {
    validateRule(rule);
    list.rules().unshift(rule);
  });
}
