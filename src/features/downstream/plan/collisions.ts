/** Checks for conflicts of downstream clusters with other stacks. Pure functions over all stack files. */

import {
  type DownstreamConfig,
  type Problem,
  problemIf,
  type SharedConfig,
  uniqueByPath,
} from "../../../config/index.ts";
import { overlap, parseRange, type Range } from "../../../model/ranges.ts";
import { hiddenNameServers } from "../../../program/plan/dns/server-addresses.ts";
import { rangesOf, type Side } from "../../../program/plan/site.ts";
import { addressesIn } from "../../../program/plan/used-addresses.ts";
import { planDownstreamAddresses } from "./network/downstream.ts";
import { type Claim, collisionsOf, isRouted, takenAddress, usedRanges } from "./network/downstream-claims.ts";

/**
 * Returns conflicts between two stacks that involve downstream clusters. Paths are relative to the first one's
 * `orrery:cluster`.
 */
export function downstreamPairProblems(own: Side, other: Side, shared: SharedConfig): Problem[] {
  const mine = downstreamOf(own);
  const theirs = downstreamOf(other);
  return [
    ...downstreamProblems(own, other, shared),
    ...(theirs ? besideDownstream(own, theirs, other.stack, shared) : []),
    ...(mine && theirs ? pairProblems(mine, theirs, other.stack) : []),
  ];
}

/**
 * Returns conflicts of a stack's downstream clusters with a cluster that has its own stack, which can be the same one.
 */
export function downstreamProblems(own: Side, other: Side, shared: SharedConfig): Problem[] {
  const downstream = downstreamOf(own);
  if (!downstream) return [];
  const { network } = downstream;
  const { whole, claims, ofSide } = comparedRanges(downstream, other, shared);
  const taken = ofSide.map(({ what, range }) => ({ range, text: `${what} ${range.cidr} of stack ${other.stack}` }));
  const sharing =
    other.plan.mode === "external"
      ? {
          hint: `to share the network of ${other.stack}, set the same nodeSubnet and bridge, and vlanId: ${other.plan.vlanId ?? false}`,
        }
      : {};
  const ranges = [
    ...whole.flatMap(({ path, range }) =>
      taken
        .filter((each) => overlap(range, each.range))
        .map(({ text }) => ({
          path,
          value: range.cidr,
          message: `overlaps ${text}`,
          allowed: "a range that nothing else uses",
          ...sharing,
        })),
    ),
    ...collisionsOf(claims, taken),
  ];
  const place = sharedPlace(network, other);
  return place === undefined ? ranges : [...ranges, takenVlan(network, `on ${place} by stack ${other.stack}`)];
}

function downstreamOf({ config: { downstream } }: Side): DownstreamConfig | undefined {
  return downstream && Object.keys(downstream.clusters).length > 0 ? downstream : undefined;
}

/** Returns the same conflicts as problems of the other cluster. */
function besideDownstream(own: Side, downstream: DownstreamConfig, stack: string, shared: SharedConfig): Problem[] {
  const { network } = downstream;
  const { whole, claims, ofSide } = comparedRanges(downstream, own, shared);
  const taken = [...whole.map(({ path, range }) => takenAddress(path, range.cidr)), ...claims];
  const ranges = uniqueByPath(
    ofSide.flatMap(({ path, what, range }) =>
      taken
        .filter((each) => overlap(range, each.range))
        .map(({ text }) => ({
          path,
          value: path === "id" ? own.config.id : range.cidr,
          message: `${what} ${range.cidr} overlap ${text} of stack ${stack}`,
          allowed: path === "id" ? "another ID" : "ranges that no other stack uses",
        })),
    ),
  );
  const place = sharedPlace(network, own);
  if (place === undefined) return ranges;
  const where = `on ${place} by downstream clusters of stack ${stack}`;
  return [...ranges, { ...takenVlan(network, where), path: "network.vlanId" }];
}

/** On a network that they share with a cluster, single addresses count. Otherwise, their whole ranges do. */
function comparedRanges(
  downstream: DownstreamConfig,
  side: Side,
  shared: SharedConfig,
): { whole: { path: string; range: Range }[]; claims: Claim[]; ofSide: ReturnType<typeof rangesOf> } {
  const { network } = downstream;
  const { mode, bridge, vlanId = false, nodeSubnets } = side.plan;
  const isSameLink = mode === "external" && bridge === network.bridge && vlanId === network.vlanId;
  const claims = routedClaims(downstream);
  if (isSameLink && nodeSubnets.some(({ cidr }) => cidr === parseRange(network.nodeSubnet).cidr)) {
    return { whole: [], claims, ofSide: addressesIn(side, shared) };
  }
  const keys = usedRanges(downstream).filter((key) => key !== "clusterRange");
  const whole = keys.map((key) => ({ path: `downstream.network.${key}`, range: parseRange(network[key]) }));
  return {
    whole,
    claims: claims.filter((claim) => !whole.some(({ range }) => overlap(range, claim.range))),
    ofSide: rangesOf(side),
  };
}

function routedClaims(downstream: DownstreamConfig): Claim[] {
  return planDownstreamAddresses(downstream).claims.filter(isRouted);
}

/**
 * Finds downstream address ranges that contain a host or a DNS server.
 * Hosts and DNS servers can be on the same LAN. The blocks in a VLAN for downstream clusters are not compared.
 */
export function downstreamHostProblems(own: Side, { proxmox, dns }: SharedConfig): Problem[] {
  const downstream = downstreamOf(own);
  if (!downstream) return [];
  const { vlanId, dnsServers = dns.servers } = downstream.network;
  const isLan = vlanId === false || own.plan.nodeSubnets.some(({ cidr }) => cidr === downstream.network.nodeSubnet);
  const claims = planDownstreamAddresses(downstream).claims.filter(({ source }) => isLan || source === "stack file");
  const api = /^https?:\/\/(\d+(?:\.\d+){3})(?:[:/]|$)/.exec(downstream.proxmox?.url ?? "")?.[1];
  const hosts = Object.entries(proxmox.hosts).flatMap(([host, { addresses }]) =>
    addresses.map((ip) => takenAddress(`host ${host} at`, ip)),
  );
  return uniqueByPath([
    ...collisionsOf(claims, [...hosts, ...(api ? [takenAddress("Proxmox VE at", api)] : [])]),
    ...hiddenNameServers(claims, dnsServers).flatMap(({ taken, server }) =>
      collisionsOf([taken], [takenAddress("the DNS server", server)]),
    ),
  ]);
}

/** Returns the bridge or router on which a cluster uses the VLAN of downstream clusters. */
function sharedPlace(network: DownstreamConfig["network"], { config, plan }: Side): string | undefined {
  if (config.network.mode !== "vlan" || plan.vlanId !== network.vlanId) return undefined;
  if (plan.bridge === network.bridge) return `bridge ${network.bridge}`;
  const { router } = network;
  return router !== undefined && config.network.router === router ? `router ${router}` : undefined;
}

/** Downstream clusters of two stacks may share a network if each cluster has its own block of addresses. */
function pairProblems(own: DownstreamConfig, other: DownstreamConfig, stack: string): Problem[] {
  const [mine = [], theirs = []] = [own, other].map((each) =>
    routedClaims(each).filter(({ source }) => source !== "tenant"),
  );
  const blocks = collisionsOf(
    mine,
    theirs.map(({ range, text }) => ({ range, text: `${text} in stack ${stack}` })),
  );
  return [...blocks, ...networkProblems(own.network, other.network, stack)];
}

function networkProblems(
  own: DownstreamConfig["network"],
  other: DownstreamConfig["network"],
  stack: string,
): Problem[] {
  const isSameVlan = own.vlanId === other.vlanId;
  if (isSameVlan && own.vlanId && own.router !== undefined && own.router === other.router) {
    return [takenVlan(own, `on router ${own.router} by downstream clusters of stack ${stack}`)];
  }
  const isSameNetwork = isSameVlan && own.bridge === other.bridge;
  return problemIf(!isSameNetwork && overlap(parseRange(own.nodeSubnet), parseRange(other.nodeSubnet)), {
    path: "downstream.network.nodeSubnet",
    value: own.nodeSubnet,
    message: `overlaps ${other.nodeSubnet} ${other.vlanId ? `in VLAN ${other.vlanId}` : "without a tag"} on ${other.bridge}, the network of the downstream clusters of stack ${stack}`,
    allowed: "the same VLAN and bridge, or another range",
  });
}

function takenVlan({ vlanId }: DownstreamConfig["network"], where: string): Problem {
  const path = "downstream.network.vlanId";
  return { path, value: vlanId, message: `is already used ${where}`, allowed: "another VLAN ID" };
}
