/** Checks that the addresses of downstream clusters fit their network, and that nothing else has them. Pure functions. */
import type { DownstreamClusterConfig, DownstreamConfig } from "../../../../config/index.ts";
import { type Problem, pathOf, problemIf, uniqueByPath } from "../../../../config/problems.ts";
import { contains, nthAddress, overlap, parseRange, type Range } from "../../../../model/ranges.ts";
import type { DownstreamAddresses } from "../downstream-cluster.ts";

const purposes = {
  vip: "API address",
  nodeRange: "nodes",
  loadBalancerRanges: "load balancers",
  podSubnets: "pods",
  serviceSubnets: "services",
} as const;

interface Taken {
  range: Range;
  /** For messages: `the gateway 10.10.40.1`. */
  text: string;
}

/** Addresses of a cluster for one purpose. */
export interface Claim extends Taken {
  key: keyof typeof purposes;
  id: number;
  source: "stack file" | "ID" | "tenant";
  /** The setting that determines them. */
  at: Omit<Problem, "message">;
}

/**
 * Lists the address ranges that a downstream cluster occupies.
 * @param config @default the addresses are reserved for tenants
 */
export function claimsOf(plan: DownstreamAddresses, config?: DownstreamClusterConfig): Claim[] {
  const { clusterName, clusterId: id, vip, nodeRange } = plan;
  const ranges = { ...plan, vip: [vip], nodeRange: [`${nodeRange.first}-${nodeRange.last}`] };
  const path = pathOf(["downstream", "clusters", clusterName]);
  return (Object.keys(purposes) as Claim["key"][]).flatMap((key) =>
    ranges[key].map((value): Claim => {
      const owner = config ? clusterName : `ID ${id} in downstream.tenantIds`;
      const claim = { key, id, range: parseRange(value), text: `the ${purposes[key]} of ${owner} (${value})` };
      if (!config)
        return {
          ...claim,
          source: "tenant",
          at: { path: "downstream.tenantIds", hint: "list only IDs whose addresses are free" },
        };
      if (config.network?.[key])
        return { ...claim, source: "stack file", at: { path: `${path}.network.${key}`, value } };
      return {
        ...claim,
        source: "ID",
        at: { path: `${path}.id`, value: id, hint: `use another ID, or set ${path}.network.${key}` },
      };
    }),
  );
}

/** Returns whether addresses are visible outside their cluster. Those of pods and services are not. */
export function isRouted({ key }: Claim): boolean {
  return key !== "podSubnets" && key !== "serviceSubnets";
}

export function collisionsOf(claims: readonly Claim[], taken: readonly Taken[]): Problem[] {
  return uniqueByPath(
    claims.flatMap(({ at, range, text }) => {
      const other = taken.find((each) => overlap(range, each.range));
      return problemIf(other, { ...at, message: `${text} and ${other?.text} overlap` });
    }),
  );
}

export function takenAddress(what: string, address: string): Taken {
  return { range: parseRange(address), text: `${what} ${address}` };
}

export function claimProblems(claims: readonly Claim[], { network }: DownstreamConfig): Problem[] {
  const subnet = parseRange(network.nodeSubnet);
  const ends = [0, Number(subnet.last - subnet.first)].map((index) =>
    takenAddress("the network's own address", nthAddress(subnet, index)),
  );
  const isOnLink = network.announcements === "l2";
  // The router's filter, and the profile that tenants share, take one prefix for each cluster.
  const needsPrefix = !isOnLink || claims.some(({ source }) => source === "tenant");
  // Of two that collide, the one in the stack file is reported.
  const ordered = claims.toSorted((a, b) => Number(a.source === "stack file") - Number(b.source === "stack file"));
  const problems = ordered.flatMap((claim, index): Problem[] => {
    const { key, id, range, at, source } = claim;
    const earlier = ordered.slice(0, index).filter((other) => other.id === id || (isRouted(claim) && isRouted(other)));
    const belongsInside = isRouted(claim) && (isOnLink || key !== "loadBalancerRanges");
    const isSpan = range.cidr.includes("-");
    // Cilium leaves out both ends of a prefix.
    const usesEnds = source === "stack file" && (isSpan || key !== "loadBalancerRanges");
    const ofNetwork = belongsInside
      ? [takenAddress("the gateway", network.gateway), ...(usesEnds ? ends : [])]
      : [takenAddress("nodeSubnet", subnet.cidr)];
    const isSecond = earlier.some((other) => other.id === id && other.key === key);
    return [
      ...problemIf(belongsInside && !contains(subnet, range), {
        ...at,
        message: "is outside the network of the nodes",
        allowed: `addresses in ${subnet.cidr}`,
      }),
      ...problemIf(key === "loadBalancerRanges" && !isOnLink && overlap(subnet, range), {
        ...at,
        message: "is in the network of the nodes, so BGP cannot announce it",
        hint: "set downstream.network.announcements to l2",
      }),
      ...problemIf(key === "loadBalancerRanges" && needsPrefix && (isSpan || isSecond), {
        ...at,
        message: `is not valid with ${isOnLink ? "IDs for tenants" : "BGP"}`,
        allowed: "one range in CIDR notation",
      }),
      ...problemIf(key === "serviceSubnets" && (range.prefixLength < 12 || range.prefixLength > 27), {
        ...at,
        message: "has the wrong size",
        allowed: "a /12 to a /27",
      }),
      ...collisionsOf([claim], [...ofNetwork, ...earlier]),
    ];
  });
  return uniqueByPath(problems);
}

type RangeKey = "nodeSubnet" | "loadBalancerRange" | "clusterRange";

/** Leaves out the ranges from which no cluster takes a block. */
export function usedRanges({ clusters }: DownstreamConfig): RangeKey[] {
  const all = Object.values(clusters);
  const isDerived = (key: Claim["key"]): boolean => all.length === 0 || all.some(({ network }) => !network?.[key]);
  return [
    "nodeSubnet",
    ...(isDerived("loadBalancerRanges") ? (["loadBalancerRange"] as const) : []),
    ...(isDerived("podSubnets") || isDerived("serviceSubnets") ? (["clusterRange"] as const) : []),
  ];
}

export function networkProblems(downstream: DownstreamConfig): Problem[] {
  const { network } = downstream;
  const subnet = parseRange(network.nodeSubnet);
  const ranges = usedRanges(downstream);
  return [
    ...problemIf(!contains(subnet, parseRange(network.gateway)), {
      path: "downstream.network.gateway",
      value: network.gateway,
      message: "is outside the network of the nodes",
      allowed: `an address in ${network.nodeSubnet}`,
    }),
    ...ranges.flatMap((key, index) => {
      const [at, range] = [{ path: `downstream.network.${key}`, value: network[key] }, parseRange(network[key])];
      // The gateway only sends ARP requests for addresses of its subnet.
      if (key === "loadBalancerRange" && network.announcements === "l2") {
        const hint = "or give each cluster network.loadBalancerRanges";
        return problemIf(!contains(subnet, range), {
          ...at,
          message: "cannot be announced with ARP",
          allowed: `a range in ${network.nodeSubnet}`,
          hint,
        });
      }
      const other = ranges.slice(0, index).find((each) => overlap(range, parseRange(network[each])));
      return other
        ? { ...at, message: `overlaps ${other} ${network[other]}`, allowed: "a range that nothing else uses" }
        : [];
    }),
  ];
}
