/** Checks the addresses and ranges that a stack file sets in network mode `external`. */
import type { NetworkConfig } from "../../../config/index.ts";
import { type Problem, pathOf, problemIf } from "../../../config/problems.ts";
import type { Family } from "../../../model/facts.ts";
import { contains, familyOf, overlap, parseRange, type Range } from "../../../model/ranges.ts";
import type { NodeShares } from "../../../talos/config/node-masks.ts";

type ExternalNetwork = Extract<NetworkConfig, { mode: "external" }>;

interface Named {
  path: string;
  range: Range;
}

const linkLocal = "fe80::/10";

const familyNames: Record<Family, string> = { ipv6: "IPv6", ipv4: "IPv4" };

/** Paths of problems are relative to `orrery:cluster`. */
export function externalProblems(network: ExternalNetwork, shares: NodeShares, hasOtherCni: boolean): Problem[] {
  const problems = [
    ...specialProblems(network),
    ...balancerProblems(network),
    ...named(network, "podSubnets").flatMap((pods) => podProblems(pods, shares[pods.range.family])),
    ...named(network, "serviceSubnets").flatMap(serviceProblems),
  ];
  // Stop at wrong node subnets, because the checks below compare with them and would only add noise.
  const ofSubnets = nodeSubnetProblems(network);
  if (ofSubnets.length > 0) return [...ofSubnets, ...problems];
  return [
    ...familyProblems(network, hasOtherCni),
    ...gatewayProblems(network),
    ...(network.vip ? vipProblems({ ...network, vip: network.vip }) : []),
    ...primaryProblems(network),
    ...problems,
    ...overlapProblems(network, problems),
  ];
}

/**
 * Blames the node subnets if they contain neither the gateway nor the VIP, because one mistake is likelier than two.
 */
function nodeSubnetProblems(network: ExternalNetwork): Problem[] {
  const { vip, gateways, nodeSubnets } = network;
  const gateway = vip && gateways.find((address) => familyOf(address) === familyOf(vip));
  const isOutside = (address: string) =>
    ![...nodeSubnets, linkLocal].some((cidr) => contains(parseRange(cidr), parseRange(address)));
  return problemIf(vip && gateway && isOutside(vip) && isOutside(gateway), {
    path: "network.nodeSubnets",
    value: nodeSubnets,
    message: `contains neither the gateway ${gateway} nor the VIP ${vip}`,
    hint: "correct the subnet, or network.gateways and network.vip",
  });
}

/**
 * Returns ranges of one cluster that overlap. Load balancers can be in a node subnet, where they are announced.
 * @param reported problems that are already known; their ranges are not compared again
 */
function overlapProblems(network: ExternalNetwork, reported: readonly Problem[]): Problem[] {
  const nodes = named(network, "nodeSubnets");
  const balancers = named(network, "loadBalancerRanges");
  const all = [...nodes, ...named(network, "podSubnets"), ...named(network, "serviceSubnets"), ...balancers];
  const collide = (one: Named, other: Named) =>
    overlap(one.range, other.range) &&
    !(nodes.includes(one) && balancers.includes(other) && contains(one.range, other.range));
  const left = all.filter(({ path }) => !reported.some((problem) => problem.path === path));
  const pairs = left.flatMap((one, index) =>
    left.slice(index + 1).flatMap((other) => (collide(one, other) ? [[other, one] as const] : [])),
  );
  const [first] = pairs;
  if (!first) return [];
  // Blame the range with more overlaps, or the later one if both have the same number.
  const count = (each: Named) => pairs.filter((pair) => pair.includes(each)).length;
  const [wrong, right] = count(first[1]) > count(first[0]) ? [first[1], first[0]] : first;
  const problem = {
    path: wrong.path,
    value: wrong.range.cidr,
    message: `overlaps ${right.range.cidr} of ${right.path}`,
    allowed: "ranges that do not overlap",
  };
  return [problem, ...overlapProblems(network, [...reported, problem])];
}

function named(
  network: ExternalNetwork,
  list: "nodeSubnets" | "podSubnets" | "serviceSubnets" | "loadBalancerRanges",
): Named[] {
  return network[list].map((cidr, index) => ({ path: pathOf(["network", list, index]), range: parseRange(cidr) }));
}

/**
 * Checks that the lists have the address families of the node subnets. Pods and services may have a second family that
 * the nodes lack: the API server only compares its address with the first Service range, and Talos needs one address
 * for the kubelet. That family can't be IPv4 with Cilium, which then needs an IPv4 address on its node.
 * Sources: `validatePublicIPServiceClusterIPRangeIPFamilies` of kube-apiserver; github.com/siderolabs/talos, v1.14.1:
 * internal/app/machined/pkg/controllers/k8s/nodeip.go; github.com/cilium/cilium/pull/40143 and /issues/21538.
 */
function familyProblems(network: ExternalNetwork, hasOtherCni: boolean): Problem[] {
  const families = [...new Set(network.nodeSubnets.map(familyOf))];
  const wanted = families.map((family) => familyNames[family]).join(" and ");
  const lists = ["nodeSubnets", "gateways", "podSubnets", "serviceSubnets", "loadBalancerRanges"] as const;
  return lists.flatMap((list) => {
    const path = `network.${list}`;
    const values = network[list];
    const found = values.map(familyOf);
    const allowed = `one entry for each address family of the node subnets: ${wanted}`;
    const twice = found.some((family, index) => found.indexOf(family) !== index);
    if (twice && list !== "loadBalancerRanges")
      return [{ path, value: values, message: "has two entries of the same address family", allowed }];
    if (/^(pod|service)/.test(list) && found.length > families.length && (hasOtherCni || families.includes("ipv4"))) {
      const other = list === "podSubnets" ? "serviceSubnets" : "podSubnets";
      if (network[other].length === found.length) return [];
      return [
        {
          path,
          value: values,
          message: `has an address family that network.${other} lacks`,
          allowed: "the same families in both",
        },
      ];
    }
    const strange = found.find((family) => !families.includes(family));
    if (strange) return [{ path, value: values, message: `has an ${familyNames[strange]} entry`, allowed }];
    const missing = families.find((family) => !found.includes(family));
    if (missing && list !== "loadBalancerRanges")
      return [{ path, value: values, message: `has no ${familyNames[missing]} entry`, allowed }];
    return [];
  });
}

function primaryProblems({ primaryFamily, nodeSubnets }: ExternalNetwork): Problem[] {
  if (!primaryFamily || nodeSubnets.some((cidr) => familyOf(cidr) === primaryFamily)) return [];
  return [
    {
      path: "network.primaryFamily",
      value: primaryFamily,
      message: "is not a family of the node subnets",
      hint: "remove it",
    },
  ];
}

function gatewayProblems(network: ExternalNetwork): Problem[] {
  return network.gateways.flatMap((gateway, index) => {
    const subnet = subnetFor(network, gateway);
    const path = pathOf(["network", "gateways", index]);
    if (subnet && isEdge(subnet, gateway)) return [edgeProblem(path, gateway, subnet)];
    // A link-local address of a router is valid on every network.
    if (!subnet || [subnet, parseRange(linkLocal)].some((range) => contains(range, parseRange(gateway)))) return [];
    return [{ path, value: gateway, message: "is outside its node subnet", allowed: `an address in ${subnet.cidr}` }];
  });
}

/**
 * Refuses a load balancer range that contains a gateway. A service with that address would answer in place of the
 * gateway, and all nodes would lose their external connections.
 */
function balancerProblems(network: ExternalNetwork): Problem[] {
  return named(network, "loadBalancerRanges").flatMap(({ path, range }) => {
    const gateway = network.gateways.find((address) => contains(range, parseRange(address)));
    if (!gateway) return [];
    const allowed = "addresses that nothing else uses";
    return [{ path, value: range.cidr, message: `contains the gateway ${gateway}`, allowed }];
  });
}

function vipProblems(network: ExternalNetwork & { vip: string }): Problem[] {
  const path = "network.vip";
  const subnet = subnetFor(network, network.vip);
  const vip = parseRange(network.vip);
  const subnets = network.nodeSubnets.join(" or ");
  if (!subnet || !contains(subnet, vip)) {
    return [{ path, value: network.vip, message: "is outside the node subnets", allowed: `an address in ${subnets}` }];
  }
  if (isEdge(subnet, network.vip)) return [edgeProblem(path, network.vip, subnet)];
  const gateway = network.gateways.find((address) => parseRange(address).cidr === vip.cidr);
  if (gateway)
    return [{ path, value: network.vip, message: "is the address of the gateway", allowed: "a free address" }];
  const taken = network.loadBalancerRanges.find((cidr) => contains(parseRange(cidr), vip));
  // Skip a range that also contains a gateway, because `balancerProblems` reports it.
  if (!taken || network.gateways.some((address) => contains(parseRange(taken), parseRange(address)))) return [];
  return [{ path, value: network.vip, message: `is in the load-balancer range ${taken}`, allowed: "a free address" }];
}

const specialRanges = "0.0.0.0/8 127.0.0.0/8 169.254.0.0/16 224.0.0.0/3 ::/8 fe80::/10 ff00::/8"
  .split(" ")
  .map(parseRange);

function specialProblems(network: ExternalNetwork): Problem[] {
  const lists = ["nodeSubnets", "podSubnets", "serviceSubnets", "loadBalancerRanges"] as const;
  const ranges = lists.flatMap((list) => named(network, list));
  const special = ranges.filter(({ range }) => specialRanges.some((reserved) => overlap(range, reserved)));
  return special.map(({ path, range }) => ({
    path,
    value: range.cidr,
    message: "contains addresses that are reserved for other purposes",
    allowed: 'a private range such as "10.0.0.0/16" or "fd00:1::/64"',
  }));
}

/** Returns whether an address is the first or last one of an IPv4 subnet. No machine can have these. */
function isEdge(subnet: Range, address: string): boolean {
  const { first } = parseRange(address);
  return subnet.family === "ipv4" && subnet.prefixLength < 31 && (first === subnet.first || first === subnet.last);
}

function edgeProblem(path: string, value: string, { cidr }: Range): Problem {
  return { path, value, message: `is the first or the last address of ${cidr}`, allowed: "an address between them" };
}

function subnetFor(network: ExternalNetwork, address: string): Range | undefined {
  return network.nodeSubnets.map(parseRange).find(({ family }) => family === familyOf(address));
}

/**
 * @param share prefix length of each node's range. The controller manager allows at most 16 bits more than the prefix
 */
function podProblems({ path, range }: Named, share: number): Problem[] {
  if (range.prefixLength <= share && range.prefixLength >= share - 16) return [];
  const allowed = `/${share - 16} to /${share}, because each node gets a /${share}`;
  return [{ path, value: range.cidr, message: "has a prefix length that is invalid for pods", allowed }];
}

/** The API server supports at most 20 bits of service addresses. */
function serviceProblems({ path, range }: Named): Problem[] {
  const shortest = range.family === "ipv6" ? 108 : 12;
  const longest = range.family === "ipv6" ? 124 : 28;
  if (range.prefixLength >= shortest && range.prefixLength <= longest) return [];
  const allowed = `/${shortest} to /${longest}`;
  return [{ path, value: range.cidr, message: "has a prefix length that is invalid for services", allowed }];
}
