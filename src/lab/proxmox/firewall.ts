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

/** @throws ProxmoxError if the security group does not exist */
export function groupRules(dataCenter: DataCenter, name: string): Properties[] {
  const group = dataCenter.visible.securityGroups[name];
  if (!group) throw new ProxmoxError(500, `no such security group '${name}'`);
  return group.rules;
}

/**
 * A rule can refer to a security group that does not exist.
 * Source: github.com/proxmox/pve-firewall, src/PVE/Firewall.pm (`verify_rule`, and `maxLength` of `source`).
 * @throws ProxmoxError if the rule's list of ranges is too long
 */
export function validateRule({ source = "" }: Properties): void {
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
