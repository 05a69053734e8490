/** Hosts with the same endpoint form a group: a Proxmox cluster, or a standalone host. Groups know nothing of each other. */
import { isDeepStrictEqual } from "node:util";

interface HostSettings {
  endpoint?: string;
  insecure?: boolean;
  offline?: boolean;
  bridge?: string | Record<string, string>;
}

/** The part of `proxmox` in `orrery:shared` that says how hosts are reached. */
export interface ProxmoxServer {
  /** The common endpoint. The environment variable PROXMOX_VE_ENDPOINT takes precedence. */
  endpoint?: string;
  insecure: boolean;
  /**
   * The only certificate to accept, as PEM. `orrery init` sets it while it does not know the CA yet. @default any
   * trusted one
   */
  certificate?: string;
  /** @default all hosts use the common endpoint */
  hosts?: Record<string, HostSettings>;
}

export interface HostGroup {
  hosts: string[];
  /** @default the common endpoint */
  endpoint?: string;
  insecure: boolean;
}

/** Returns at least one group, in the order of the stack file. */
export function hostGroups({ hosts = {}, endpoint: common, insecure }: ProxmoxServer): HostGroup[] {
  const byEndpoint = Map.groupBy(Object.entries(hosts), ([, { endpoint = common }]) => originOf(endpoint));
  const groups = [...byEndpoint].map(([endpoint, members]) => ({
    hosts: members.map(([name]) => name),
    ...(members.every(([, host]) => host.endpoint) ? { endpoint } : {}),
    insecure: members.every(([, host]) => host.insecure ?? insecure),
  }));
  return groups.length > 0 ? groups : [{ hosts: [], insecure }];
}

export function groupOf(server: ProxmoxServer, host: string): HostGroup | undefined {
  return hostGroups(server).find(({ hosts }) => hosts.includes(host));
}

/** Returns two of the hosts that are in different groups, as part of a message; undefined if there are none. */
export function separation(server: ProxmoxServer, hosts: readonly string[]): string | undefined {
  const [one, other] = hostGroups(server).flatMap((group) => hosts.find((host) => group.hosts.includes(host)) ?? []);
  return other && `${one} and ${other} have different endpoints`;
}

/** Returns why VMs cannot migrate between all of these hosts; undefined if they can. */
export function migrationObstacle(server: ProxmoxServer, hosts: readonly string[]): string | undefined {
  const [first = "", ...rest] = hosts.filter((host) => server.hosts?.[host]);
  const other = rest.find((host) => !isDeepStrictEqual(server.hosts?.[host]?.bridge, server.hosts?.[first]?.bridge));
  return separation(server, hosts) ?? (other && `${first} and ${other} have different bridges`);
}

/** Returns the name that the bridge of a cluster has on a host. */
export function bridgeOn({ hosts }: Pick<ProxmoxServer, "hosts">, host: string, bridge: string): string {
  const own = hosts?.[host]?.bridge;
  return (typeof own === "string" ? own : own?.[bridge]) ?? bridge;
}

function originOf(url: string | undefined): string | undefined {
  return url && (URL.parse(url)?.origin ?? url);
}
