/** Addresses of nodes: derived from the suffix (the node's number in its cluster), or set in the stack file. */
import type { ClusterConfig } from "../../config/index.ts";
import { type Problem, problemIf } from "../../config/problems.ts";
import { addressInRange } from "../../model/addressing.ts";
import type { AddressPlan, NodePlan } from "../../model/facts.ts";
import { canonicalAddress, contains, nthAddress, parseRange } from "../../model/ranges.ts";
import { settingsPath } from "./node-settings.ts";

/** Returns the addresses of a node, primary family first, and the problems of configured ones. */
export function planNodeAddresses(
  plan: Pick<AddressPlan, "nodeSubnets" | "otherSubnets">,
  suffix: number,
  given: string[] | undefined,
  path: string,
  isMetalWorker = false,
): { addresses: string[]; problems: Problem[] } {
  const cidrs = plan.nodeSubnets.map(({ cidr }) => cidr);
  // Only bare-metal workers can be in `otherSubnets`: control planes must share the VIP's link, and VMs the bridge's.
  const allowed = [...cidrs, ...(isMetalWorker ? (plan.otherSubnets ?? []).map(({ cidr }) => cidr) : [])];
  const hint = "bare-metal workers can be in network.otherSubnets of mode external";
  const problems = (given ?? []).flatMap((address, index) =>
    problemIf(!allowed.some((cidr) => contains(parseRange(cidr), parseRange(address))), {
      path: `${path}[${index}]`,
      value: address,
      message: `address ${address} is outside the node subnets`,
      allowed: allowed.join(", "),
      ...(isMetalWorker ? { hint } : {}),
    }),
  );
  const addresses = cidrs.flatMap((cidr) => {
    const own = given?.find((address) => address.includes(":") === cidr.includes(":"));
    return own ? canonicalAddress(own) : (numbered(cidr, suffix) ?? []);
  });
  return { addresses, problems };
}

/**
 * Reports addresses that two nodes have, or that are reserved for the VIP, a gateway or other purposes.
 * @param nodes with the path of their addresses; undefined if the addresses are derived from the suffix
 */
export function addressProblems(
  plan: AddressPlan,
  nodes: { name: string; role: NodePlan["role"]; addresses: string[]; path?: string }[],
): Problem[] {
  const taken = new Map([
    [canonicalAddress(plan.vip), { is: "the address of the Kubernetes API", path: "network.vip" }],
  ]);
  // A single control plane needs no virtual address.
  const [only, second] = nodes.filter(({ role }) => role === "controlplane");
  if (plan.hasNoVip || (!second && only?.addresses.includes(canonicalAddress(plan.vip)))) taken.clear();
  for (const { gateway, cidr, family } of [...plan.nodeSubnets, ...(plan.otherSubnets ?? [])]) {
    const range = parseRange(cidr);
    taken.set(nthAddress(range, 0), { is: `the network address of ${cidr}`, path: "network.nodeSubnets" });
    if (family === "ipv4") {
      const last = nthAddress(range, Number(range.last - range.first));
      taken.set(last, { is: `the broadcast address of ${cidr}`, path: "network.nodeSubnets" });
    }
    if (gateway !== "")
      taken.set(canonicalAddress(gateway), { is: `the gateway of ${cidr}`, path: "network.gateways" });
  }
  for (const address of plan.reservedAddresses)
    taken.set(canonicalAddress(address), { is: "kept free", path: "network" });
  return nodes.flatMap(({ name, addresses, path }) =>
    addresses.flatMap((address): Problem[] => {
      const other = taken.get(address);
      taken.set(address, other ?? { is: `the address of ${name}`, path: path ?? "network" });
      if (!other) return [];
      const message = `${name} has the address ${address}, which is ${other.is}`;
      return [{ path: path ?? other.path, value: address, message, allowed: "each address once" }];
    }),
  );
}

interface AdditionalAddress {
  /** Bridge and VLAN. */
  network: string;
  /** Undefined if the range has no address with the number of the node. */
  address?: string;
  path: string;
  cidr: string;
}

export function additionalAddresses(config: ClusterConfig, node: NodePlan): AdditionalAddress[] {
  const path = settingsPath(config, node, "networkDevices");
  return (node.settings.networkDevices ?? []).flatMap(({ bridge, vlanId = 0, subnets }, device) =>
    subnets.map((cidr, index) => ({
      network: `${bridge} ${vlanId}`,
      address: numbered(cidr, node.suffix),
      path: `${path}[${device}].subnets[${index}]`,
      cidr,
    })),
  );
}

/** Reports ranges of additional network devices that are too small for the suffix of a node. */
export function smallSubnetProblems(config: ClusterConfig, node: NodePlan): Problem[] {
  return additionalAddresses(config, node)
    .filter(({ address }) => address === undefined)
    .map(({ path, cidr }) => ({
      path,
      value: cidr,
      message: `has no address number ${node.suffix} for ${node.name}`,
      allowed: "a larger range",
    }));
}

function numbered(cidr: string, suffix: number): string | undefined {
  try {
    return addressInRange(cidr, suffix);
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}
