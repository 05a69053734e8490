/**
 * Configuration for the routers of a cluster: they only accept the cluster's own ranges, and distribute traffic to all
 * peers that announce an address. The result is text for users, and a plan that can be applied.
 */

import { globalSubnet } from "../../../../components/network/sdn.ts";
import type { RouterConfiguration } from "../../../../components/network/uplink.ts";
import type { RouterConfig, SharedConfig } from "../../../config/index.ts";
import { linkLocalAddress } from "../../../model/addressing.ts";
import type { AddressPlan, NodePlan } from "../../../model/facts.ts";
import { hostScript } from "./host-script.ts";
import { frrText } from "./router-frr.ts";
import type { Router, RouterVlan } from "./router-model.ts";
import type { RouterStep } from "./router-record.ts";
import { addLeases, addNat } from "./router-services.ts";
import { planVyos, type VyosPlan, vyosCommands } from "./router-vyos.ts";

export interface RouterFacts {
  addresses: AddressPlan;
  nodes: NodePlan[];
  zone?: string;
  /** @default the zone has no primary exit node, and imports no route target */
  site?: Pick<SharedConfig, "sdn" | "proxmox">;
  hostAddresses: string[];
  /** Router of the cluster. @default one with the default settings */
  router?: Pick<RouterConfig, "version" | "interface" | "asn" | "nat" | "dhcp">;
}

/**
 * Returns the configuration as text. In mode `vlan`, a router in the VLAN peers with the nodes. In mode `sdn`, the
 * hosts peer with the nodes (FRR), and an external router peers with the hosts (VyOS).
 */
export function routerConfiguration(facts: RouterFacts): RouterConfiguration {
  const { addresses, zone, hostAddresses } = facts;
  const plan = vyosPlan(facts);
  const silent = `cluster ${addresses.clusterName}: its nodes do not use BGP, so there is nothing to configure`;
  const texts = {
    vyos: plan ? vyosCommands(plan) : `# ${silent}\n`,
    frr: addresses.bgp ? frrText(frrRouter(facts, linkOf(addresses, zone), addresses.bgp.peer)) : `! ${silent}\n`,
  };
  const { sdn, bgp } = addresses;
  if (!sdn) return texts;
  const frr = `${bgp ? texts.frr : ""}${ownRouteTarget(facts.site?.sdn)}` || texts.frr;
  return { ...texts, frr, hosts: hostScript({ vnet: sdn.vnet, peer: bgp?.peer, frr, zone, hostAddresses }) };
}

/**
 * An imported route target replaces the zone's own in FRR, so the hosts would ignore each other's routes. The zone cannot
 * list both, because the provider accepts only one.
 */
function ownRouteTarget(sdn: SharedConfig["sdn"]): string {
  if (!sdn?.routeTargetImport) return "";
  return `router bgp ${sdn.asn} vrf vrf_${sdn.zone}
 address-family l2vpn evpn
  route-target import auto
 exit-address-family
exit
`;
}

/** Returns the steps that configure the routers of a cluster and of its downstream clusters, if Orrery manages them. */
export function routerSteps(
  cluster: string,
  facts: RouterFacts,
  router: RouterConfig | undefined,
  downstream: Omit<RouterStep, "name"> | undefined,
): { own?: RouterStep; downstream?: RouterStep } {
  const plan = router && vyosPlan({ ...facts, router });
  return {
    own: router && plan && { name: `${cluster}-router`, config: router, plan },
    downstream: downstream && {
      name: `${cluster}-downstream-router`,
      config: downstream.config,
      plan: downstream.plan,
    },
  };
}

export function vyosPlan(facts: RouterFacts): VyosPlan | undefined {
  const { addresses, router = { version: "1.4", interface: "eth0" } } = facts;
  if (addresses.mode === "vlan") {
    const vlanId = addresses.vlanId ?? addresses.clusterId;
    const onLink = linkRouter(facts, { interface: `${router.interface}.${vlanId}` });
    const vlan = vlanOf(addresses, facts.nodes, router.interface, vlanId);
    const plan = planVyos({ ...onLink, asn: router.asn ?? onLink.asn, vlan }, router.version, Boolean(router.dhcp));
    const { clusterId } = addresses;
    for (const { cidr } of addresses.nodeSubnets.filter(({ family }) => family === "ipv4")) {
      addNat(plan, router.nat, clusterId, cidr);
      addLeases(plan, router, { clusterId, cidr, used: facts.nodes.flatMap((node) => node.addresses) });
    }
    return plan;
  }
  const { mode, bgp } = addresses;
  return mode === "sdn" && bgp ? planVyos(upstreamRouter(facts, bgp.peerAsn), router.version) : undefined;
}

function linkOf({ sdn, vlanId }: AddressPlan, zone: string | undefined): NonNullable<Router["link"]> {
  if (sdn) return { interface: sdn.vnet, ...(zone ? { vrf: `vrf_${zone}` } : {}) };
  return { interface: vlanId === undefined ? "eth0" : `eth0.${vlanId}` };
}

/** FRR does not manage the addresses of interfaces. */
function frrRouter(facts: RouterFacts, link: NonNullable<Router["link"]>, peer: string): Router {
  const router = linkRouter(facts, link);
  const carried = `interface ${link.interface} must have the link-local address ${peer}/64, which the nodes peer with`;
  return { ...router, notes: [...router.notes, carried] };
}

function linkRouter({ addresses, nodes }: RouterFacts, link: NonNullable<Router["link"]>): Router {
  const { clusterId, clusterName, bgp } = addresses;
  const neighbors = nodes.flatMap(({ name, asn, macAddress, addresses: own }) => {
    const address = linkLocalAddress({ macAddress });
    const nextHop = own.find((candidate) => candidate.includes(":"));
    return address && asn !== undefined ? [{ name, address, asn, nextHop }] : [];
  });
  const unknown = bgp ? nodes.filter(({ name }) => !neighbors.some((neighbor) => neighbor.name === name)) : [];
  return {
    addresses,
    group: `CLUSTER-${clusterId}`,
    firstRule: 0,
    asn: bgp?.peerAsn,
    neighbors,
    link,
    notes: [
      `cluster ${clusterName} (id ${clusterId})${bgp ? ": nodes as neighbors" : ""}`,
      ...unknown.map(({ name }) => `to be added manually, because its MAC address is unknown: ${name}`),
    ],
  };
}

function vlanOf(plan: AddressPlan, nodes: NodePlan[], parent: string, vlanId: number): RouterVlan {
  const reservations = nodes.flatMap(({ name, macAddress, addresses }) => {
    const address = addresses.find((candidate) => !candidate.includes(":"));
    return macAddress && address ? [{ name, macAddress, address }] : [];
  });
  const subnets = [...plan.nodeSubnets, ...plan.globalSubnets.map(globalSubnet)];
  return { parent, vlanId, mtu: plan.mtu, subnets, reservations };
}

/**
 * All clusters use the same hosts as neighbors, so they share a peer group and its lists. The ID separates their rules.
 */
function upstreamRouter({ addresses, hostAddresses, router, site }: RouterFacts, peerAsn: number): Router {
  const { clusterId, clusterName } = addresses;
  const { exitNodes = [], primaryExitNode } = site?.sdn ?? {};
  const exit = exitNodes.length === 1 ? exitNodes[0] : primaryExitNode;
  return {
    addresses,
    group: "CLUSTERS",
    firstRule: clusterId * 100,
    asn: router?.asn,
    neighbors: hostAddresses.map((address) => ({ name: "proxmox-host", address, asn: peerAsn })),
    // Replies leave through this host, whose SNAT and firewall must see both directions.
    preferred: exit ? site?.proxmox.hosts[exit]?.addresses : undefined,
    notes: [
      `cluster ${clusterName} (id ${clusterId}): Proxmox hosts as neighbors`,
      ...(hostAddresses.length === 0
        ? ["the addresses of the hosts are unknown; set proxmox.hosts in orrery:shared"]
        : []),
    ],
  };
}
