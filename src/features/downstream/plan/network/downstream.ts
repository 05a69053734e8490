/** Addresses of downstream clusters: all are in one network, and each has its own ranges or the blocks of its ID. */
import type { DownstreamClusterConfig, DownstreamConfig } from "../../../../config/index.ts";
import { type Problem, pathOf } from "../../../../config/problems.ts";
import { canonicalAddress, contains, nthAddress, nthSubnet, parseRange } from "../../../../model/ranges.ts";
import type { DownstreamAddresses } from "../downstream-cluster.ts";
import { type Claim, claimProblems, claimsOf, networkProblems } from "./downstream-claims.ts";

/** Each block has 16 addresses: the first for the Kubernetes API, the others for nodes. */
const blockPrefixLength = 28;
const clusterPrefixLength = 16;
const podPrefixLength = 17;
const servicePrefixLength = 20;

const ids = Array.from({ length: 14 }, (_, index) => index + 1);

/** Plans the addresses of all downstream clusters. Paths of problems are relative to `orrery:cluster`. */
export function planDownstreamAddresses(downstream: DownstreamConfig): {
  plans: Record<string, DownstreamAddresses>;
  /** Includes those of the IDs that are reserved for tenants. */
  claims: Claim[];
  problems: Problem[];
} {
  const { clusters, network } = downstream;
  const problems = networkProblems(downstream);
  const plans: Record<string, DownstreamAddresses> = {};
  const missing: Problem[] = [];
  const byId = new Map<number, string>();
  for (const [name, cluster] of Object.entries(clusters)) {
    const path = pathOf(["downstream", "clusters", name]);
    const other = byId.get(cluster.id);
    if (other !== undefined) {
      problems.push({
        path: `${path}.id`,
        value: cluster.id,
        message: `is the ID of ${other}, and their addresses would be the same`,
        allowed: "an unused number from 1 to 14",
      });
    }
    byId.set(cluster.id, name);
    const plan = addressesOf(name, cluster, network);
    if (plan) plans[name] = plan;
    else missing.push(missingBlock(path, cluster.id, network));
  }
  const reserved = downstream.crossplane ? unusedAddresses(downstream) : [];
  const claims = [
    ...reserved.flatMap((plan) => claimsOf(plan)),
    ...Object.entries(plans).flatMap(([name, plan]) => claimsOf(plan, clusters[name])),
  ];
  if (problems.length === 0) problems.push(...claimProblems(claims, downstream));
  // Ranges with a block for the largest ID also have the others.
  return {
    plans,
    claims,
    problems: [...problems, ...missing.sort((a, b) => Number(a.value) - Number(b.value)).slice(-1)],
  };
}

/** Returns the addresses for clusters that are not in the stack file. On a LAN, other devices would have them. */
export function unusedAddresses({ clusters, network, tenantIds }: DownstreamConfig): DownstreamAddresses[] {
  return ids
    .filter((id) => tenantIds?.includes(id) ?? network.vlanId !== false)
    .filter((id) => !Object.values(clusters).some((cluster) => cluster.id === id))
    .flatMap((id) => addressesOf(`tenant-${id}`, { id }, network) ?? []);
}

function addressesOf(
  name: string,
  { id, network: chosen = {} }: Pick<DownstreamClusterConfig, "id" | "network">,
  network: DownstreamConfig["network"],
): DownstreamAddresses | undefined {
  const nodeBlock = block(network.nodeSubnet, blockPrefixLength, id);
  const nth = (index: number): string | undefined => nodeBlock && nthAddress(parseRange(nodeBlock), index);
  const { vip = nth(0), nodeRange = nodeBlock && `${nth(1)}-${nth(15)}` } = chosen;
  const loadBalancers = chosen.loadBalancerRanges ?? block(network.loadBalancerRange, blockPrefixLength, id);
  const own = block(network.clusterRange, clusterPrefixLength, id);
  const pods = chosen.podSubnets?.[0] ?? (own && block(own, podPrefixLength, 0));
  // The first /20 of the second half.
  const services =
    chosen.serviceSubnets?.[0] ??
    (own && block(own, servicePrefixLength, 2 ** (servicePrefixLength - podPrefixLength)));
  if (!vip || !nodeRange || !loadBalancers || !pods || !services) return undefined;
  const range = parseRange(nodeRange);
  const maxNodes = Number(range.last - range.first) + 1;
  return {
    clusterId: id,
    clusterName: name,
    mode: "vlan",
    nodeSubnets: [
      { family: "ipv4", cidr: parseRange(network.nodeSubnet).cidr, gateway: canonicalAddress(network.gateway) },
    ],
    vip,
    endpoint: `https://${vip}:6443`,
    reservedAddresses: [],
    podSubnets: [parseRange(pods).cidr],
    serviceSubnets: [parseRange(services).cidr],
    dnsServiceAddresses: [nthAddress(parseRange(services), 10)],
    loadBalancerRanges: [loadBalancers].flat().map((each) => parseRange(each).cidr),
    loopbackRanges: [],
    bridge: network.bridge,
    ...(network.vlanId ? { vlanId: network.vlanId } : {}),
    mtu: network.mtu,
    maxNodes,
    globalSubnets: [],
    nodeRange: { first: nthAddress(range, 0), last: nthAddress(range, maxNodes - 1) },
  };
}

function block(cidr: string, prefixLength: number, index: number): string | undefined {
  const outer = parseRange(cidr);
  const inner = nthSubnet(outer, prefixLength, index);
  return inner && contains(outer, parseRange(inner)) ? inner : undefined;
}

function missingBlock(path: string, id: number, network: DownstreamConfig["network"]): Problem {
  return {
    path: `${path}.id`,
    value: id,
    message: `there is no block number ${id} in each of ${network.nodeSubnet}, ${network.loadBalancerRange} and ${network.clusterRange}`,
    hint: "use a smaller ID, or larger ranges below downstream.network",
  };
}
