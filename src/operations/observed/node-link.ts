/** Finds the link with a node's addresses in the status of its network. Pure functions. */
import type { MetalNode } from "../../config/index.ts";
import type { Family } from "../../model/facts.ts";
import { canonicalAddress, contains, familyOf, parseRange } from "../../model/ranges.ts";
import type { AddressStatus, RouteStatus, TalosSpecs } from "../clients/talos-resources.ts";

type Link = TalosSpecs["links"] & { id: string };

/** The network resources that Talos reports for a node. */
export interface NetworkStatus {
  links: Link[];
  addresses: AddressStatus[];
  routes: RouteStatus[];
  operators: TalosSpecs["operatorspecs"][];
}

export interface NodeLink {
  /** At most one for each family, in the order of the cluster's families. A private link has no gateway. */
  addresses: { address: string; subnet: string; gateway?: string }[];
  mtu: number;
  /** Names of the link, and of the port or bond of a VLAN. */
  names: string[];
  /** Name of the link with the addresses. */
  name: string;
  /** MAC address of the port or the bond. */
  macAddress: string;
  /** MAC address of its first port. For a tunnel, that of the port with the default route; empty if there is none. */
  portAddress: string;
  /** Whether it is a port, a bond, or a VLAN on either, which the keys of a stack file can describe. */
  isSimple: boolean;
  /** The settings that describe this link in a stack file's entry under `metal`. */
  settings: Pick<MetalNode, "macAddress" | "interface" | "bond" | "vlanId" | "dhcp">;
}

/** Link kinds that count as a network port: physical (empty kind), or a veth if Talos runs in a container. */
const portKinds = ["", "veth"];

/**
 * Returns the link that has a node's Kubernetes addresses.
 * @param internal addresses of the node in Kubernetes
 * @param ranges from which the kubelet chooses them
 * @throws Error if the node has no address of the first family
 */
export function nodeLinkOf(
  node: string,
  status: NetworkStatus,
  internal: string[],
  families: Family[],
  ranges: string[] = [],
): NodeLink {
  const ip = (cidr: string) => canonicalAddress(cidr.replace(/\/\d+$/, ""));
  const own = status.addresses.filter(({ address }) => internal.includes(ip(address)));
  const { linkName: name } = own.find(({ address }) => familyOf(address) === families[0]) ?? {};
  const link = status.links.find(({ id }) => id === name);
  if (!link) throw new Error(`${node} has no ${families[0]} address in Kubernetes, but its services use this family`);
  const addresses = families.flatMap((family) => {
    const found = own.find(({ address, linkName }) => linkName === name && familyOf(address) === family);
    if (!found) return [];
    const [route] = status.routes
      .filter(({ dst, table, outLinkName }) => dst === "" && table === "main" && outLinkName === name)
      .filter(({ gateway }) => gateway !== "" && familyOf(gateway) === family)
      .toSorted((a, b) => a.priority - b.priority);
    return { address: ip(found.address), subnet: subnetOf(found.address, ranges), gateway: route?.gateway };
  });
  const base = (link.kind === "vlan" && status.links.find(({ index }) => index === link.linkIndex)) || link;
  const ports = status.links.filter(({ masterIndex }) => masterIndex !== undefined && masterIndex === base.index);
  // Prefer the permanent MAC addresses of a bond's ports, because their names can change with the image.
  const links = ports.every((port) => port.permanentAddr)
    ? ports.map((port) => port.permanentAddr ?? "")
    : ports.map(({ id }) => id);
  const isLeased = status.operators.some(({ operator, linkName }) => operator === "dhcp4" && linkName === name);
  return {
    addresses,
    mtu: link.mtu,
    name: link.id,
    names: [link, base].flatMap(({ id, alias = [], altNames = [] }) => [id, alias, altNames].flat()),
    macAddress: base.hardwareAddr,
    portAddress: ports[0]?.permanentAddr || base.hardwareAddr || uplinkAddress(status),
    isSimple: [...portKinds, "bond"].includes(base.kind),
    settings: {
      ...(base.kind === "bond"
        ? { interface: base.id, bond: { links, mode: base.bondMaster?.mode ?? "active-backup" } }
        : { macAddress: base.hardwareAddr }),
      ...(link.kind === "vlan" ? { vlanId: link.vlan?.vlanID } : {}),
      ...(isLeased && addresses.some(({ address }) => familyOf(address) === "ipv4") ? { dhcp: true } : {}),
    },
  };
}

/**
 * Returns the subnet of an address. For a single address (/32 or /128), as a mesh VPN assigns it, returns the kubelet's
 * range that contains it, or else the /24 or /64 around it.
 */
function subnetOf(cidr: string, ranges: string[]): string {
  const own = parseRange(cidr);
  if (own.first !== own.last) return own.cidr;
  const wider = ranges
    .filter((range) => /^[\da-f.:]+\/[1-9]\d*$/i.test(range))
    .map(parseRange)
    .find((range) => range.first !== range.last && contains(range, own));
  return (wider ?? parseRange(cidr.replace(/\d+$/, own.family === "ipv4" ? "24" : "64"))).cidr;
}

function uplinkAddress({ links, routes }: NetworkStatus): string {
  const isUplink = ({ id }: Link) => routes.some(({ dst, outLinkName }) => dst === "" && outLinkName === id);
  return links.find((link) => link.hardwareAddr && isUplink(link))?.hardwareAddr ?? "";
}
