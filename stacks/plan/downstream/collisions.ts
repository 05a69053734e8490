/** Checks for conflicts of downstream clusters with other stacks. Pure functions over all stack files. */

import { type DownstreamConfig, type Problem, pathOf, problemIf, uniqueByPath } from "../../../config/index.ts";
import type { DownstreamAddresses } from "../../../facts/downstream-cluster.ts";
import { overlap, parseRange } from "../../../facts/ranges.ts";
import { planDownstreamAddresses } from "../network/downstream.ts";
import { rangesOf, type Side } from "../site.ts";

/**
 * Returns conflicts between two stacks that involve downstream clusters. Paths are relative to the first one's
 * `orrery:cluster`.
 */
export function downstreamPairProblems(own: Side, other: Side): Problem[] {
  const mine = downstreamOf(own);
  const theirs = downstreamOf(other);
  return [
    ...downstreamProblems(own, other),
    ...(theirs ? besideDownstream(own, theirs, other.stack) : []),
    ...(mine && theirs ? pairProblems(mine, theirs, other.stack) : []),
  ];
}

/**
 * Returns conflicts of a stack's downstream clusters with a cluster that has its own stack, which can be the same one.
 */
export function downstreamProblems(own: Side, other: Side): Problem[] {
  const network = downstreamOf(own)?.network;
  if (!network) return [];
  const ranges = networkRanges.flatMap((key) =>
    rangesOf(other)
      .filter(({ range }) => overlap(parseRange(network[key]), range))
      .map(({ what, range }) => ({
        path: `downstream.network.${key}`,
        value: network[key],
        message: `overlaps ${what} ${range.cidr} of stack ${other.stack}`,
        allowed: "a range that nothing else uses",
      })),
  );
  const place = sharedPlace(network, other);
  return place === undefined ? ranges : [...ranges, takenVlan(network, `on ${place} by stack ${other.stack}`)];
}

function downstreamOf({ config: { downstream } }: Side): DownstreamConfig | undefined {
  return downstream && Object.keys(downstream.clusters).length > 0 ? downstream : undefined;
}

/** Returns the same conflicts as problems of the other cluster. */
function besideDownstream(own: Side, { network }: DownstreamConfig, stack: string): Problem[] {
  const ranges = uniqueByPath(
    rangesOf(own).flatMap(({ path, what, range }) =>
      networkRanges
        .filter((key) => overlap(range, parseRange(network[key])))
        .map((key) => ({
          path,
          value: path === "id" ? own.config.id : range.cidr,
          message: `${what} ${range.cidr} overlap downstream.network.${key} ${network[key]} of stack ${stack}`,
          allowed: path === "id" ? "another ID" : "ranges that no other stack uses",
        })),
    ),
  );
  const place = sharedPlace(network, own);
  if (place === undefined) return ranges;
  const where = `on ${place} by downstream clusters of stack ${stack}`;
  return [...ranges, { ...takenVlan(network, where), path: "network.vlanId" }];
}

const networkRanges = ["nodeSubnet", "loadBalancerRange"] as const;

/** Returns the bridge or router on which a cluster uses the VLAN of downstream clusters. */
function sharedPlace(network: DownstreamConfig["network"], { config, plan }: Side): string | undefined {
  if (config.network.mode !== "vlan" || plan.vlanId !== network.vlanId) return undefined;
  if (plan.bridge === network.bridge) return `bridge ${network.bridge}`;
  const { router } = network;
  return router !== undefined && config.network.router === router ? `router ${router}` : undefined;
}

/** Downstream clusters of two stacks may share a network if each cluster has its own block of addresses. */
function pairProblems(own: DownstreamConfig, other: DownstreamConfig, stack: string): Problem[] {
  const theirs = Object.values(planDownstreamAddresses(other).plans);
  const blocks = Object.entries(planDownstreamAddresses(own).plans).flatMap(([name, plan]): Problem[] => {
    const taken = theirs.find((candidate) => meet(plan, candidate));
    return problemIf(taken, {
      path: `${pathOf(["downstream", "clusters", name])}.id`,
      value: plan.clusterId,
      message: `its addresses belong to ${taken?.clusterName}, a downstream cluster of stack ${stack}`,
      allowed: "another ID, or other ranges below downstream.network",
    });
  });
  return [...blocks, ...networkProblems(own.network, other.network, stack)];
}

function networkProblems(
  own: DownstreamConfig["network"],
  other: DownstreamConfig["network"],
  stack: string,
): Problem[] {
  const isSameVlan = own.vlanId === other.vlanId;
  if (isSameVlan && own.router !== undefined && own.router === other.router) {
    return [takenVlan(own, `on router ${own.router} by downstream clusters of stack ${stack}`)];
  }
  const isSameNetwork = isSameVlan && own.bridge === other.bridge;
  return problemIf(!isSameNetwork && overlap(parseRange(own.nodeSubnet), parseRange(other.nodeSubnet)), {
    path: "downstream.network.nodeSubnet",
    value: own.nodeSubnet,
    message: `overlaps ${other.nodeSubnet} in VLAN ${other.vlanId} on ${other.bridge}, the network of the downstream clusters of stack ${stack}`,
    allowed: "the same VLAN and bridge, or another range",
  });
}

function meet(one: DownstreamAddresses, other: DownstreamAddresses): boolean {
  const [blocks = [], taken = []] = [one, other].map(({ vip, loadBalancerRanges }) =>
    [`${vip}/28`, ...loadBalancerRanges].map(parseRange),
  );
  return blocks.some((block) => taken.some((range) => overlap(block, range)));
}

function takenVlan({ vlanId }: DownstreamConfig["network"], where: string): Problem {
  const path = "downstream.network.vlanId";
  return { path, value: vlanId, message: `is already used ${where}`, allowed: "another VLAN ID" };
}
