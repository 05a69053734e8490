/** Compares DNS servers with the addresses of the cluster that asks them, for own and downstream clusters. */

import { planDownstreamAddresses } from "../../../features/downstream/plan/network/downstream.ts";
import { contains, parseRange, type Range } from "../../../model/ranges.ts";
import { nameServersOf, type PlannedCluster } from "./lookups.ts";

/** A DNS server can be a service of the cluster, or another machine in the network of its nodes. */
const openRanges: readonly string[] = ["loadBalancerRanges", "nodeSubnets"];

/** Returns each range that would receive the requests for a DNS server. `key` is the name of its setting. */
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

/** Warns about clusters that only ask their own services. */
export function nameServerWarnings(plan: PlannedCluster): string[] {
  const { own, ofDownstream } = nameServersOf(plan);
  const { facts, config } = plan;
  const claims = config.downstream ? planDownstreamAddresses(config.downstream).claims : [];
  return [
    ...ifAllInside(facts.name, facts.addresses.loadBalancerRanges.map(parseRange), own, "machine.dnsServers"),
    ...Object.entries(config.downstream?.clusters ?? {}).flatMap(([name, cluster]) => {
      const ranges = claims.flatMap(({ id, key, range }) =>
        id === cluster.id && key === "loadBalancerRanges" ? range : [],
      );
      return ifAllInside(name, ranges, ofDownstream, "downstream.network.dnsServers");
    }),
  ];
}

function ifAllInside(cluster: string, ranges: readonly Range[], servers: readonly string[], path: string): string[] {
  const isInside = (server: string): boolean => ranges.some((range) => contains(range, parseRange(server)));
  if (servers.length === 0 || !servers.every(isInside)) return [];
  return [
    `all DNS servers of ${cluster} (${servers.join(", ")}) are its own load balancers, so its nodes cannot pull images in a first installation or a recovery; add a DNS server outside the cluster to ${path}`,
  ];
}
