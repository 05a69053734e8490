/** Addresses of downstream clusters: all are in one network, and each has its own block. */
import type { DownstreamConfig } from "../../../config/index.ts";
import { type Problem, pathOf, problemIf } from "../../../config/problems.ts";
import type { DownstreamAddresses } from "../../../facts/downstream-cluster.ts";
import { canonicalAddress, contains, nthAddress, nthSubnet, overlap, parseRange } from "../../../facts/ranges.ts";

/** Each block has 16 addresses: the first for the Kubernetes API, the others for nodes. */
const blockPrefixLength = 28;
const clusterPrefixLength = 16;
const podPrefixLength = 17;
const servicePrefixLength = 20;

/** Node addresses of a cluster. One of them is for the new machine when another one is replaced. */
export const nodeAddressesPerCluster = 15;

/** Plans the addresses of all downstream clusters. Paths of problems are relative to `orrery:cluster`. */
export function planDownstreamAddresses({ clusters, network }: DownstreamConfig): {
  plans: Record<string, DownstreamAddresses>;
  problems: Problem[];
} {
  const problems = networkProblems(network);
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
    const most = cluster.controlPlanes + (typeof cluster.workers === "number" ? cluster.workers : cluster.workers.max);
    if (most + 1 > nodeAddressesPerCluster) {
      problems.push({
        path: `${path}.workers`,
        value: cluster.workers,
        message: `together with its control planes and a replacement machine, the cluster would have ${most + 1} nodes`,
        allowed: `${nodeAddressesPerCluster} nodes: a cluster has 16 addresses, and one of them belongs to the API`,
      });
    }
    const plan = addressesOf(name, cluster.id, network);
    if (plan) plans[name] = plan;
    else missing.push(missingBlock(path, cluster.id, network));
  }
  // Ranges with a block for the largest ID also have the others.
  return { plans, problems: [...problems, ...missing.sort((a, b) => Number(a.value) - Number(b.value)).slice(-1)] };
}

function addressesOf(name: string, id: number, network: DownstreamConfig["network"]): DownstreamAddresses | undefined {
  const nodes = block(network.nodeSubnet, blockPrefixLength, id);
  const loadBalancers = block(network.loadBalancerRange, blockPrefixLength, id);
  const own = block(network.clusterRange, clusterPrefixLength, id);
  const pods = own && block(own, podPrefixLength, 0);
  // The first /20 of the second half.
  const services = own && block(own, servicePrefixLength, 2 ** (servicePrefixLength - podPrefixLength));
  if (!nodes || !loadBalancers || !pods || !services) return undefined;
  const range = parseRange(nodes);
  const vip = nthAddress(range, 0);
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
    podSubnets: [pods],
    serviceSubnets: [services],
    dnsServiceAddresses: [nthAddress(parseRange(services), 10)],
    loadBalancerRanges: [loadBalancers],
    loopbackRanges: [],
    bridge: network.bridge,
    vlanId: network.vlanId,
    mtu: network.mtu,
    maxNodes: nodeAddressesPerCluster,
    globalSubnets: [],
    nodeRange: { first: nthAddress(range, 1), last: nthAddress(range, nodeAddressesPerCluster) },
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

function networkProblems(network: DownstreamConfig["network"]): Problem[] {
  const subnet = parseRange(network.nodeSubnet);
  const isWithin = (cidr: string) => contains(parseRange(cidr), parseRange(network.gateway));
  // The first and the last block belong to no cluster.
  const free = [0, 15].flatMap((index) => nthSubnet(subnet, blockPrefixLength, index) ?? []);
  const gateway = { path: "downstream.network.gateway", value: network.gateway };
  const ranges = ["nodeSubnet", "loadBalancerRange", "clusterRange"] as const;
  const isOnLink = network.announcements === "l2";
  return [
    ...(isOnLink ? onLinkProblems(network) : []),
    ...problemIf(!isWithin(network.nodeSubnet), {
      ...gateway,
      message: "is outside the network of the nodes",
      allowed: `an address in ${network.nodeSubnet}`,
    }),
    ...problemIf(isWithin(network.nodeSubnet) && !free.some(isWithin), {
      ...gateway,
      message: "is in the block of a cluster",
      allowed: `an address in ${free.join(" or ")}`,
    }),
    ...ranges.flatMap((key, index) => {
      const isTaken = (other: (typeof ranges)[number]) =>
        !(isOnLink && key === "loadBalancerRange") && overlap(parseRange(network[key]), parseRange(network[other]));
      const taken = ranges.slice(0, index).filter(isTaken).slice(0, 1);
      return taken.map((other) => ({
        path: `downstream.network.${key}`,
        value: network[key],
        message: `overlaps ${other} ${network[other]}`,
        allowed: "a range that nothing else uses",
      }));
    }),
  ];
}

/** The gateway only sends ARP requests for addresses of its subnet, whose first 256 addresses belong to nodes. */
function onLinkProblems({ nodeSubnet, loadBalancerRange }: DownstreamConfig["network"]): Problem[] {
  const [subnet, range] = [parseRange(nodeSubnet), parseRange(loadBalancerRange)];
  const nodes = block(nodeSubnet, 24, 0) ?? nodeSubnet;
  return problemIf(!contains(subnet, range) || overlap(parseRange(nodes), range), {
    path: "downstream.network.loadBalancerRange",
    value: loadBalancerRange,
    message: "cannot be announced with ARP",
    allowed: `a range in ${nodeSubnet} outside of ${nodes}`,
    hint: "for example nodeSubnet: 10.10.40.0/23 and loadBalancerRange: 10.10.41.0/24",
  });
}
