/** Checks the subnets behind a router that bare-metal workers can be in. */
import type { ClusterConfig } from "../../../config/index.ts";
import { type Problem, pathOf, problemIf } from "../../../config/problems.ts";
import type { AddressPlan } from "../../../model/facts.ts";
import { contains, familyOf, overlap, parseRange } from "../../../model/ranges.ts";

/** Paths of problems are relative to `orrery:cluster`. */
export function otherSubnetProblems({ network }: ClusterConfig, plan: AddressPlan): Problem[] {
  if (network.mode !== "external") return [];
  const own = [
    ...plan.nodeSubnets.map(({ cidr }) => cidr),
    ...plan.podSubnets,
    ...plan.serviceSubnets,
    ...plan.loadBalancerRanges,
  ];
  return (network.otherSubnets ?? []).flatMap(({ cidr, gateway }, index, all): Problem[] => {
    const path = pathOf(["network", "otherSubnets", index]);
    const range = parseRange(cidr);
    const taken = [...own, ...all.slice(0, index).map((other) => other.cidr)].find((other) =>
      overlap(range, parseRange(other)),
    );
    const isOnLink = [range, parseRange("fe80::/10")].some((each) => contains(each, parseRange(gateway)));
    return [
      ...problemIf(!plan.nodeSubnets.some(({ family }) => family === range.family), {
        path: `${path}.cidr`,
        value: cidr,
        message: "has an address family that nodeSubnets does not have",
      }),
      ...problemIf(taken, {
        path: `${path}.cidr`,
        value: cidr,
        message: `overlaps ${taken}`,
        allowed: "ranges that do not overlap",
      }),
      ...problemIf(!isOnLink || familyOf(gateway) !== range.family, {
        path: `${path}.gateway`,
        value: gateway,
        message: "is outside its subnet",
        allowed: `an address in ${cidr}`,
      }),
    ];
  });
}
