/**
 * Finds load-balancer ranges from which a service can get the network or the broadcast address of the nodes' subnet.
 */

import type { Problem } from "../../../../config/problems.ts";
import { valueAt } from "../../../../config/schema-tree.ts";
import type { ClusterFacts, Deployed } from "../../../../model/facts.ts";
import { contains, nthAddress, parseRange } from "../../../../model/ranges.ts";

/**
 * Skips CIDRs with more than two addresses, because Cilium assigns neither their first nor their last address. In a
 * range written as `first-last`, it assigns both.
 */
export function balancerEdgeHazards(
  { addresses }: Pick<ClusterFacts, "addresses">,
  deployed: Deployed | undefined,
): { problem: Problem; isNew: boolean }[] {
  const subnets = addresses.nodeSubnets.map(({ cidr }) => parseRange(cidr));
  const edges = subnets
    .filter(({ family, prefixLength }) => family === "ipv4" && prefixLength < 31)
    .flatMap((subnet) => [
      { address: nthAddress(subnet, 0), is: `the network address of ${subnet.cidr}` },
      {
        address: nthAddress(subnet, Number(subnet.last - subnet.first)),
        is: `the broadcast address of ${subnet.cidr}`,
      },
    ]);
  return addresses.loadBalancerRanges.flatMap((value, index) => {
    const range = parseRange(value);
    if (!value.includes("-") && range.prefixLength < 31) return [];
    return edges
      .filter(({ address }) => contains(range, parseRange(address)))
      .map(({ address, is }) => ({
        problem: {
          path: `network.loadBalancerRanges[${index}]`,
          value,
          message: `contains ${address}, ${is}, at which no client would reach a service`,
          hint: "leave that address out of the range",
        },
        isNew: deployed !== undefined && !canHave(deployed, address),
      }));
  });
}

/**
 * Returns whether the deployed IP pool may already contain an address. If Git delivers the pool, the state lacks it, so
 * it may.
 */
function canHave({ nodes, resources }: Deployed, address: string): boolean {
  const pool = resources.objects().find(({ kind }) => kind === "CiliumLoadBalancerIPPool");
  if (!pool) return nodes.size > 0;
  return new RegExp(`"${address}["/]`).test(JSON.stringify(valueAt(pool, ["spec", "blocks"]) ?? []));
}
