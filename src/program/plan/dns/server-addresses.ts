/**
 * Compares a cluster's DNS servers with its own address ranges, for the stack's cluster and for downstream clusters.
 */

import { contains, parseRange, type Range } from "../../../model/ranges.ts";
import type { ClusterPlan } from "../cluster-plan.ts";
import { nameServersOf } from "./lookups.ts";

/** Ranges that may contain a DNS server: it can be a service of the cluster, or a machine in the nodes' network. */
const openRanges: readonly string[] = ["loadBalancerRanges", "nodeSubnets"];

/**
 * Returns each range of the cluster, such as its pod range, that contains a DNS server's address, so that queries would
 * never reach that server. `key` is the name of the range's setting.
 */
export function hiddenNameServers<T extends { key?: string; range: Range }>(
  ranges: readonly T[],
  servers: readonly string[],
): { taken: T; server: string }[] {
  return servers.flatMap((server) =>
    ranges
      .filter(({ key = "", range }) => !openRanges.includes(key) && contains(range, parseRange(server)))
      .map((taken) => ({ taken, server })),
  );
}

/** Warns about a cluster whose DNS servers are all its own load balancers. */
export function nameServerWarnings(plan: ClusterPlan): string[] {
  const { name, addresses } = plan.facts;
  return ifAllInside(name, addresses.loadBalancerRanges.map(parseRange), nameServersOf(plan).own, "machine.dnsServers");
}

/**
 * Returns a warning if all of a cluster's DNS servers are in its load balancer ranges.
 * @param ranges of its load balancers
 */
export function ifAllInside(
  cluster: string,
  ranges: readonly Range[],
  servers: readonly string[],
  path: string,
): string[] {
  const isInside = (server: string): boolean => ranges.some((range) => contains(range, parseRange(server)));
  if (servers.length === 0 || !servers.every(isInside)) return [];
  return [
    `all DNS servers of ${cluster} (${servers.join(", ")}) are its own load balancers, so its nodes cannot pull images in a first installation or a recovery; add a DNS server outside the cluster to ${path}`,
  ];
}
