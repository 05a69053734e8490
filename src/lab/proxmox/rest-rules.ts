/**
 * The REST API of a list of firewall rules. The lab stores rules in the provider's format.
 * Source: github.com/proxmox/pve-firewall, 6.0.4: src/PVE/API2/Firewall/Rules.pm.
 */
import { sha256 } from "../../util/checksums.ts";
import type { Properties } from "../protocol/properties.ts";
import type { DataCenter } from "./datacenter.ts";
import { ProxmoxError } from "./errors.ts";
import { groupRules, prune, scopeOf, validateRule } from "./firewall.ts";

type Parameters = Record<string, string>;

export function listRules(rules: Properties[]): Properties[] {
  const digest = digestOf(rules);
  return rules.map(({ enabled = true, securityGroup, ...rule }, pos) => ({
    ...Object.fromEntries(Object.entries(rule).filter(([, value]) => value !== "")),
    ...(securityGroup ? { type: "group", action: securityGroup } : {}),
    ...{ enable: Number(enabled), pos, digest },
  }));
}

export function changeRules(rules: Properties[], method: string, pos: number, parameters: Parameters): void {
  const { digest, enable, moveto, ...values } = parameters;
  if (method === "POST") {
    const { type, action, ...others } = values;
    validateRule(values);
    const rule = type === "group" ? { securityGroup: action, ...others } : values;
    return void rules.unshift({ ...rule, enabled: enable === "1" });
  }
  if (digest !== undefined && digest !== digestOf(rules)) {
    throw new ProxmoxError(500, "detected modified configuration - file changed by other user? Try again.");
  }
  const [rule] = rules.splice(pos, 1);
  if (!rule) throw new ProxmoxError(500, `no rule at position ${pos}`);
  if (method === "DELETE") return;
  // The rule moves before the one that was at that position.
  if (moveto !== undefined) rules.splice(Number(moveto) - (Number(moveto) > pos ? 1 : 0), 0, rule);
  else rules.splice(pos, 0, { ...rule, ...values, ...(enable === undefined ? {} : { enabled: enable === "1" }) });
}

/** Answers a request for the rules of a guest. Proxmox VE neither forwards it to the guest's host, nor looks for the guest. */
export async function respondGuestRules(
  dataCenter: DataCenter,
  method: string,
  { vmId, pos }: { vmId: string; pos: string },
  parameters: Parameters,
): Promise<unknown> {
  const scope = `vm/${vmId}`;
  const route = `${method} /nodes/{node}/qemu/{vmid}/firewall/rules${pos && "/{pos}"}`;
  return dataCenter.call(route, scope, () => {
    if (method === "GET") return listRules(dataCenter.state.firewall[scope]?.rules ?? []);
    changeRules(scopeOf(dataCenter, scope).rules, method, Number(pos), parameters);
    prune(dataCenter, scope);
    return null;
  });
}

/** Answers a request below `/cluster/firewall/groups/<name>`. Proxmox VE deletes an empty group even if it is in use. */
export async function respondGroup(
  dataCenter: DataCenter,
  method: string,
  { name, pos }: { name: string; pos: string },
  parameters: Parameters,
): Promise<unknown> {
  return dataCenter.call(`${method} /cluster/firewall/groups/{group}${pos && "/{pos}"}`, name, () => {
    const rules = groupRules(dataCenter, name);
    if (method === "GET") return listRules(rules);
    if (method === "DELETE" && pos === "") deleteGroup(dataCenter, name);
    else changeRules(rules, method, Number(pos), parameters);
    return null;
  });
}

export function deleteGroup(dataCenter: DataCenter, name: string): void {
  if (groupRules(dataCenter, name).length > 0) throw new ProxmoxError(500, `Security group '${name}' is not empty`);
  delete dataCenter.visible.securityGroups[name];
}

function digestOf(rules: Properties[]): string {
  return sha256(JSON.stringify(rules));
}
