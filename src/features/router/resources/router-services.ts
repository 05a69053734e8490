/** Optional services of a VyOS router for the VLAN of a cluster. Source: docs.vyos.io, 1.4 and 1.5: NAT44, DHCP server. */
import type { RouterConfig } from "../../../config/index.ts";
import { nthAddress, parseRange, type Range } from "../../../model/ranges.ts";
import type { VyosPlan } from "./router-vyos.ts";

/** Rules are numbered after those that users usually write. */
const firstRule = 900_000;
const downstreamLeaseSeconds = 600;

/** Translates the addresses of a subnet. With `false`, an existing rule is deleted; without a setting, NAT is not managed. */
export function addNat(plan: VyosPlan, nat: RouterConfig["nat"], number: number, cidr: string): void {
  if (nat === undefined) return;
  const rule = `nat source rule ${firstRule + number}`;
  plan.own.push(rule);
  if (nat === false) return;
  plan.set.push(
    `${rule} outbound-interface name '${nat}'`,
    `${rule} source address '${cidr}'`,
    `${rule} translation address 'masquerade'`,
  );
}

/**
 * Leases the last block of the downstream clusters' subnet, which belongs to no cluster, or else the first one. Leases are
 * short, because the block is small and machines are replaced often.
 */
export function addDownstreamLeases(
  plan: VyosPlan,
  { dhcp, version = "1.4" }: Partial<Pick<RouterConfig, "dhcp" | "version">>,
  { name, id, cidr, gateway }: { name: string; id: number; cidr: string; gateway: string },
): void {
  if (dhcp === undefined) return;
  const network = `service dhcp-server shared-network-name ${name}`;
  plan.own.push(network);
  if (dhcp === false) return;
  const range = parseRange(cidr);
  const subnet = `${network} subnet ${range.cidr}`;
  const [first, last] = range.last - range.first >= 255n ? [240, 254] : [1, 14];
  const option = version === "1.4" ? "" : "option ";
  plan.set.push(
    `${subnet} ${option}default-router '${gateway}'`,
    ...(version === "1.4" ? [] : [`${subnet} subnet-id '${id}'`]),
    `${subnet} lease '${downstreamLeaseSeconds}'`,
    ...poolLines(subnet, range, { ...dhcp, first, last }, version, [gateway]),
  );
}

/** Leases addresses to machines without a reservation, except those that nodes have. */
export function addLeases(
  plan: VyosPlan,
  { dhcp, version }: Pick<RouterConfig, "dhcp" | "version">,
  { clusterId, cidr, used }: { clusterId: number; cidr: string; used: readonly string[] },
): void {
  const network = `service dhcp-server shared-network-name CLUSTER-${clusterId}`;
  if (dhcp) plan.set.push(...poolLines(`${network} subnet ${cidr}`, parseRange(cidr), dhcp, version, used));
}

function poolLines(
  subnet: string,
  range: Range,
  dhcp: Exclude<RouterConfig["dhcp"], false | undefined>,
  version: RouterConfig["version"],
  used: readonly string[],
): string[] {
  const pool = Array.from({ length: dhcp.last - dhcp.first + 1 }, (_, index) => nthAddress(range, dhcp.first + index));
  return [
    `${subnet} range machines start '${pool[0]}'`,
    `${subnet} range machines stop '${pool.at(-1)}'`,
    ...pool.filter((address) => used.includes(address)).map((address) => `${subnet} exclude '${address}'`),
    ...dhcp.nameServers.map((address) => `${subnet} ${version === "1.4" ? "" : "option "}name-server '${address}'`),
  ];
}
