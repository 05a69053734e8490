/**
 * Installations of Proxmox VE that know nothing of each other. The world keeps their hosts and VMs in common lists, so VM
 * IDs are unique in the lab. A request only sees the part that belongs to its endpoint.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import type { HostGroup } from "../../config/host-groups.ts";
import { tokenVariable } from "../../proxmox/credentials.ts";
import { installationOf, type ProxmoxState } from "./state.ts";

/** Name of the installation that receives the current request. The first one has the empty name. */
const current = new AsyncLocalStorage<string>();

/** Adds the endpoints of the stack file. Known hosts stay in their installation, unless the file divides it. */
export function addEndpoints(state: ProxmoxState, groups: readonly HostGroup[]): void {
  if (!groups.some(({ endpoint }) => endpoint)) return;
  state.separate ??= {};
  state.endpoints ??= {};
  const taken = new Set<string>();
  for (const { hosts, endpoint } of groups.toSorted((a, b) => Number(!b.endpoint) - Number(!a.endpoint))) {
    const known = hosts.filter((host) => state.hosts[host]).map((host) => installationOf(state, host));
    const name = endpoint ? (known.find((each) => !taken.has(each)) ?? hosts.join()) : "";
    taken.add(name);
    if (endpoint) state.endpoints[new URL(endpoint).host] ??= name;
    if (!name) continue;
    const joining = hosts.filter((host) => !state.separate?.[name] || !state.hosts[host]);
    for (const other of Object.values(state.separate))
      other.hosts = other.hosts.filter((host) => !joining.includes(host));
    state.separate[name] ??= { hosts: [], securityGroups: {}, pciMappings: {}, usbMappings: {} };
    state.separate[name].hosts.push(...joining);
  }
}

/** Returns the variables with the tokens of the separate installations. They also hide those of a user's real hosts. */
export function hostTokens(state: ProxmoxState): Record<string, string> {
  const hosts = Object.keys(state.hosts).filter(
    (host) => installationOf(state, host) || process.env[tokenVariable(host)],
  );
  return Object.fromEntries(
    hosts.map((host) => [tokenVariable(host), visible(state, installationOf(state, host)).apiToken]),
  );
}

/** @param address host and port of an endpoint */
export function atEndpoint<T>({ endpoints }: ProxmoxState, address: string | undefined, work: () => T): T {
  return endpoints ? current.run(endpoints[address ?? ""] ?? "", work) : work();
}

/** Returns what an installation knows. Its lists of hosts and guests are copies. */
export function visible(state: ProxmoxState, name = current.getStore()): ProxmoxState {
  if (name === undefined || !state.separate) return state;
  const isOwn = (host: string) => installationOf(state, host) === name;
  const own = <T extends { host: string }>(guests: Record<string, T> = {}) =>
    Object.fromEntries(Object.entries(guests).filter(([, { host }]) => isOwn(host)));
  return {
    ...state,
    ...state.separate[name],
    apiToken: name ? `${state.apiToken}-${name}` : state.apiToken,
    hosts: Object.fromEntries(Object.entries(state.hosts).filter(([host]) => isOwn(host))),
    vms: own(state.vms),
    containers: own(state.containers),
  };
}

/** Returns whether no host of the current request's installation runs. */
export function isDown(state: ProxmoxState): boolean {
  const part = visible(state);
  return part !== state && Object.keys(part.hosts).every((host) => state.offlineHosts?.includes(host));
}

/** Returns the key of the data center's firewall for the current request. */
export function dataCenterScope(): string {
  return current.getStore() ? `cluster/${current.getStore()}` : "cluster";
}

export function mappingsOn(state: ProxmoxState, host: string): Pick<ProxmoxState, "pciMappings" | "usbMappings"> {
  return state.separate?.[installationOf(state, host)] ?? state;
}
