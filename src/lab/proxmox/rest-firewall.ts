/**
 * The REST API of the data center's firewall. The lab stores it in the provider's format.
 * Source: github.com/proxmox/pve-firewall, 6.0.4: src/PVE/API2/Firewall (Cluster.pm, Groups.pm, IPSet.pm, Rules.pm).
 */
import type { Properties } from "../protocol/properties.ts";
import type { DataCenter } from "./datacenter.ts";
import { dataCenterScope } from "./endpoints.ts";
import { ProxmoxError } from "./errors.ts";
import { prune, scopeOf, storedRange } from "./firewall.ts";
import { changeRules, listRules, respondGroup } from "./rest-rules.ts";
import type { FirewallScope } from "./state.ts";

type Parameters = Record<string, string>;

const optionNames: Parameters = {
  enable: "enabled",
  policy_in: "inputPolicy",
  policy_out: "outputPolicy",
  policy_forward: "forwardPolicy",
};

/** @param path below `/cluster/firewall/` */
export async function respondFirewall(dataCenter: DataCenter, method: string, path: string, parameters: Parameters) {
  const [part = "", name = "", member = ""] = path.split("/").map(decodeURIComponent);
  const { firewall, securityGroups } = dataCenter.visible;
  if (part === "groups" && name !== "") return respondGroup(dataCenter, method, { name, pos: member }, parameters);
  if (method === "GET" && part === "groups") {
    return Object.entries(securityGroups).map(([group, { comment }]) => ({ group, comment }));
  }
  if (method === "GET") return read(firewall[dataCenterScope()] ?? { rules: [], ipsets: {} }, part, name);
  await dataCenter.call(`${method} /cluster/firewall/${part}`, name, () => {
    const scope = scopeOf(dataCenter, dataCenterScope());
    if (part === "options") setOptions(scope, parameters);
    else if (part === "rules") changeRules(scope.rules, method, Number(name), parameters);
    else if (name === "") writeSet(scope, parameters);
    else changeSet(scope, method, name, member, parameters);
    dataCenter.world.record("firewall.change", dataCenterScope(), { ...scope.options });
    prune(dataCenter, dataCenterScope());
  });
  return null;
}

/** Reads the firewall of a guest, a host or a VNet. Returns undefined for other paths, and for the rules of guests. */
export function readOtherFirewall(dataCenter: DataCenter, path: string): unknown {
  const [, host, guest, hostPart] =
    /^\/nodes\/([^/]+)(?:\/(?:qemu|lxc)\/(\d+))?\/firewall\/(options|rules)$/.exec(path) ?? [];
  const [, vnet, part = hostPart] = /^\/cluster\/sdn\/vnets\/([^/]+)\/firewall\/(options|rules)$/.exec(path) ?? [];
  if (!part || (guest && part === "rules")) return undefined;
  if (host) dataCenter.host(host);
  const scope = guest ? `vm/${guest}` : host ? `host/${host}` : `vnet/${vnet}`;
  return read(dataCenter.state.firewall[scope] ?? { rules: [], ipsets: {} }, part, "");
}

function read(scope: FirewallScope, part: string, name: string): unknown {
  if (part === "options") {
    const { enabled, ...others } = scope.options ?? {};
    const values: Properties = { ...others, enabled: enabled === undefined ? undefined : Number(enabled) };
    return Object.fromEntries(Object.entries(optionNames).map(([key, stored]) => [key, values[stored]]));
  }
  if (part === "rules") return listRules(scope.rules);
  if (name === "") return Object.entries(scope.ipsets).map(([name, { comment }]) => ({ name, comment }));
  return (setOf(scope, name).cidrs ?? []).map(({ name, comment }: Properties) => ({ cidr: name, comment }));
}

function setOptions(scope: FirewallScope, { delete: deleted = "", ...values }: Parameters): void {
  const options = { ...scope.options };
  for (const key of deleted.split(",")) delete options[optionNames[key] ?? key];
  for (const [key, value] of Object.entries(values)) {
    options[optionNames[key] ?? key] = key === "enable" ? value !== "0" : value;
  }
  scope.options = Object.keys(options).length > 0 ? options : undefined;
}

function writeSet(scope: FirewallScope, { name = "", comment, rename }: Parameters): void {
  if (rename === undefined && scope.ipsets[name]) throw new ProxmoxError(400, `IPSet '${name}' already exists`);
  scope.ipsets[name] = { name, cidrs: [], ...(rename === undefined ? {} : setOf(scope, rename)), comment };
}

function changeSet(scope: FirewallScope, method: string, name: string, member: string, parameters: Parameters): void {
  const set = setOf(scope, name);
  const members: Properties[] = set.cidrs ?? [];
  const { cidr = "", comment } = parameters;
  if (method === "POST") {
    const range = storedRange(cidr);
    if (members.some((each) => each.name === range)) throw new ProxmoxError(400, `address '${range}' already exists`);
    set.cidrs = [...members, { name: range, comment }];
  } else if (method === "PUT") set.cidrs = members.map((each) => (each.name === member ? { ...each, comment } : each));
  else if (member !== "") set.cidrs = members.filter((each) => each.name !== member);
  else if (members.length > 0) throw new ProxmoxError(500, `IPSet '${name}' is not empty`);
  else delete scope.ipsets[name];
}

function setOf({ ipsets }: FirewallScope, name: string): Properties {
  const set = ipsets[name];
  if (!set) throw new ProxmoxError(500, `no such IPSet '${name}'`);
  return set;
}
