/**
 * Matches the groups of hosts in the stack file, one for each API endpoint, with the Pulumi providers in a state. A
 * group keeps its provider when its endpoint or its hosts change, and with it the names of the resources that exist
 * once for each group. Pure functions.
 */
import type { HostGroup } from "../config/host-groups.ts";
import { isOfFamily, types } from "../model/resource-types.ts";
import { nameOf } from "../model/urn.ts";

/** Name of the provider for the common endpoint. Others add the name of their first host. */
const commonProvider = "proxmox";

/** Name of the resource for the firewall of a group, without the suffix. It has no provider of Proxmox VE. */
export const firewallName = "data-center-firewall";

export interface NamedGroup extends HostGroup {
  /** Name of its provider. */
  name: string;
}

export interface StoredGroup extends NamedGroup {
  /**
   * Whether the provider's settings list its hosts. False for the only provider of a site whose hosts have no endpoints
   * of their own; `hosts` then has the hosts with resources in the state.
   */
  listsHosts: boolean;
}

interface Resource {
  urn: string;
  type: string;
  outputs?: Record<string, unknown>;
}

/**
 * Returns a value for the provider's setting `ssh`, which only serves to store the group's hosts in the state. Nothing
 * connects with SSH.
 */
export function hostList(hosts: readonly string[]): { nodes: { name: string; address: string }[] } {
  return { nodes: hosts.toSorted().map((name) => ({ name, address: name })) };
}

export function hostOf({ type, outputs }: Resource): string | undefined {
  return isOfFamily(type, "proxmox") && typeof outputs?.nodeName === "string" ? outputs.nodeName : undefined;
}

/** Returns the groups of the Proxmox providers in a state, except for providers that the user has created. */
export function storedGroups(state: Iterable<Resource>): StoredGroup[] {
  const resources = [...state];
  const providers = resources.filter(({ type }) => type === types.proxmoxProvider);
  const groups = providers.flatMap(({ urn, outputs: { ssh, endpoint, insecure } = {} }): StoredGroup[] => {
    const { nodes = [] }: Partial<ReturnType<typeof hostList>> =
      (typeof ssh === "string" ? JSON.parse(ssh) : ssh) ?? {};
    const hosts = nodes.filter(({ name, address }) => name === address).map(({ name }) => name);
    const [name, listsHosts] = [nameOf(urn), hosts.length > 0];
    if (name !== commonProvider && !(listsHosts && name.startsWith(`${commonProvider}-`))) return [];
    const url = typeof endpoint === "string" ? endpoint : undefined;
    return [{ name, hosts, listsHosts, endpoint: url, insecure: String(insecure) === "true" }];
  });
  const used = new Set(resources.flatMap((each) => hostOf(each) ?? []));
  const unlisted = [...used].filter((host) => !groups.some(({ hosts }) => hosts.includes(host)));
  return groups.map((group) => (group.listsHosts ? group : { ...group, hosts: unlisted }));
}

/** Gives each group the name of the stored provider that fits best (see `matches`, best first), or a new name. */
export function nameGroups(groups: readonly HostGroup[], stored: readonly StoredGroup[]): NamedGroup[] {
  const overlap = (group: HostGroup, old: StoredGroup) => group.hosts.some((host) => old.hosts.includes(host));
  const matches: (typeof overlap)[] = [
    (group, old) => group.endpoint !== undefined && group.endpoint === old.endpoint && overlap(group, old),
    (group, old) => group.endpoint === undefined && old.name === commonProvider && overlap(group, old),
    overlap,
    (group, old) => !old.listsHosts && group.endpoint === undefined,
    (_, old) => old.hosts.length === 0,
  ];
  const names = new Map<HostGroup, string>();
  for (const match of matches) {
    for (const group of groups.filter((each) => !names.has(each))) {
      const found = stored.find((old) => ![...names.values()].includes(old.name) && match(group, old));
      if (found) names.set(group, found.name);
    }
  }
  const unused = (name: string): string => (stored.some((old) => old.name === name) ? unused(`${name}_`) : name);
  return groups.map((group) => {
    const isCommon = group.endpoint === undefined && !stored.some(({ name }) => name === commonProvider);
    const name = isCommon ? commonProvider : unused(`${commonProvider}-${group.hosts[0]}`);
    return { ...group, name: names.get(group) ?? name };
  });
}

/** Returns the end of the names of resources that exist once for each group: `-pve2`, or nothing. */
export function suffixOf({ name }: Pick<NamedGroup, "name">): string {
  return name.slice(commonProvider.length);
}
