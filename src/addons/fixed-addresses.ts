/**
 * Checks that a fixed address in an add-on's settings is one that Cilium can assign to a Service: it must be a host
 * address in one of the cluster's load-balancer ranges.
 *
 * This file does not check whether the address is free; src/program/guards/references/taken-addresses.ts does. If
 * another Service has it, the requesting Service gets none, and also loses its previous one. An address can be taken
 * although no Service requests it: a Service keeps its address when its request is removed, and a Service without a
 * request gets one from the smallest free block, often the address that another Service has just released.
 * Source: github.com/cilium/cilium, v1.20.5: operator/pkg/lbipam/lbipam.go.
 */
import { type Problem, problemIf } from "../config/problems.ts";
import { familyOf, parseRange } from "../model/ranges.ts";
import type { ClusterFacts } from "./addon.ts";

export const familyNames = { ipv4: "IPv4", ipv6: "IPv6" } as const;

/**
 * Returns the cluster's real load-balancer ranges of one IP family. Downstream clusters can share an add-on's Sveltos
 * template, so their `loadBalancerRanges` can hold a dummy range, which the template replaces for each cluster. Their
 * real ranges are in `ownLoadBalancerRanges`.
 */
export function rangesOfFamily({ addresses }: ClusterFacts, family: keyof typeof familyNames): string[] {
  return (addresses.ownLoadBalancerRanges ?? addresses.loadBalancerRanges).filter((each) => familyOf(each) === family);
}

/** Reports an address that Cilium cannot assign. */
export function unassignableProblems(facts: ClusterFacts, path: string, value: string): Problem[] {
  const { family, first: number } = parseRange(value);
  const ranges = rangesOfFamily(facts, family);
  const isAssigned = ranges.some((range) => {
    const { first, last } = parseRange(range);
    // Cilium does not assign the first and the last address of a network with more than two.
    const reserved = range.includes("/") && last - first > 1n ? 1n : 0n;
    return first + reserved <= number && number <= last - reserved;
  });
  return problemIf(!isAssigned, {
    path,
    value,
    message: "is not a load-balancer address of the cluster",
    ...(ranges.length > 0
      ? { allowed: `a host address in ${ranges.join(" or ")}` }
      : { hint: `add an ${familyNames[family]} range to network.loadBalancerRanges` }),
  });
}
