import type { Properties } from "../protocol/properties.ts";
import type { DataCenter } from "./datacenter.ts";
import { ProxmoxError } from "./errors.ts";
import type { FirewallScope } from "./state.ts";

/** Returns the firewall of a scope (`cluster`, `vm/<id>`), and creates it on first use. */
export function scopeOf(dataCenter: DataCenter, scope: string): FirewallScope {
  const [kind, id] = scope.split("/");
  if (kind === "vm" && !dataCenter.state.vms[id ?? ""]) {
    throw new ProxmoxError(500, `Configuration file 'qemu-server/${id}.conf' does not exist`);
  }
  dataCenter.state.firewall[scope] ??= { rules: [], ipsets: {} };
  return dataCenter.state.firewall[scope];
}

/** Removes an empty scope, because Proxmox deletes its file. */
export function prune(dataCenter: DataCenter, scope: string): void {
  const firewall = dataCenter.state.firewall[scope];
  if (!firewall || firewall.options || firewall.rules.length > 0) return;
  if (Object.keys(firewall.ipsets).length === 0) delete dataCenter.state.firewall[scope];
}

/** Returns the API path of a scope with placeholders. */
export function routeOf(scope: string): string {
  return scope.startsWith("vm/") ? "/nodes/{node}/qemu/{vmid}/firewall" : "/cluster/firewall";
}

/** Rules of a VM, of the cluster, or of a security group. */
export interface RuleList {
  /** Path in the API, such as `/cluster/firewall/groups/{group}`. */
  route: string;
  subject: string;
  /** @throws ProxmoxError if the owner of the rules does not exist */
  rules(): Properties[];
}

/**
 * Adds rules one at a time, then deletes the previous ones. If one is refused, the previous ones stay.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/firewall/rules.go (`RulesUpdate`).
 */
export async function replaceRules(dataCenter: DataCenter, list: RuleList, rules: Properties[]): Promise<void> {
  const { route, subject } = list;
  const previous = list.rules().length;
  for (const rule of rules) {
    await dataCenter.call(`POST ${route}`, subject, () => {
      validateRule(dataCenter, rule);
      list.rules().push(rule);
    });
  }
  await dataCenter.call(`DELETE ${route}/{pos}`, subject, () => list.rules().splice(0, previous));
}

/**
 * Source: github.com/proxmox/pve-firewall, src/PVE/Firewall.pm (`maxLength` of `source`).
 * @throws ProxmoxError if the rule refers to a missing group, or its list of ranges is too long
 */
function validateRule({ visible }: DataCenter, { securityGroup: group, source = "" }: Properties): void {
  if (group && !visible.securityGroups[group]) throw new ProxmoxError(500, `no such security group '${group}'`);
  if (source.length > 512) {
    const reason = "source: value may only be 512 characters long";
    throw new ProxmoxError(400, `Parameter verification failed. (${reason})`);
  }
}

/** Source: github.com/proxmox/pve-firewall: src/PVE/Firewall.pm (`parse_ip_or_cidr`), src/PVE/API2/Firewall/IPSet.pm. */
export function storedRange(range: string): string {
  if (/\/0+$/.test(range)) throw new ProxmoxError(400, "a zero prefix is not allowed in ipset entries");
  return range.replace(range.includes(":") ? /\/128$/ : /\/32$/, "");
}
