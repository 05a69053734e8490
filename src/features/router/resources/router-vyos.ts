/**
 * Plans the configuration of a VyOS router for a cluster. Source of the commands and their constraints: vyos/vyos-1x,
 * branches sagitta (1.4) and current (1.5): `interface-definitions/`, `src/conf_mode/protocols_bgp.py`, `policy.py`,
 * `service_dhcp-server.py`. Values are quoted like in the output of `show configuration commands`.
 */
import type { RouterConfig } from "../../../config/index.ts";
import type { AddressPlan, Family } from "../../../model/facts.ts";
import { familyOf } from "../../../model/ranges.ts";
import { acceptedByFamily, maximumPaths, type Router, type RouterVlan } from "./router-model.ts";

/** Configuration for VyOS: lists of paths and values without the word `set`. */
export interface VyosPlan {
  notes: string[];
  /** Paths that the cluster manages. They prove no ownership, and a change of the first one replaces the configuration. */
  own: string[];
  /** Values that other clusters need as well. A different value on the router is an error. */
  need: string[];
  /** Values that are set if the router has none. */
  prefer: string[];
  /** The cluster's own configuration. */
  set: string[];
}

export function planVyos(router: Router, version: RouterConfig["version"], hasLeases = false): VyosPlan {
  const { vlan, notes } = router;
  const plan: VyosPlan = { notes: [...notes], own: [], need: [], prefer: [], set: [] };
  if (vlan) addVlan(plan, router.addresses, vlan, version, hasLeases);
  // Also without BGP, because the release can have had a speaker before.
  if (router.link) plan.own.push(...bgpPaths(router));
  if (!router.addresses.bgp) return plan;
  addPrefixLists(plan, router);
  if (router.asn === undefined) plan.notes.push("the router's own ASN: set protocols bgp system-as ...");
  else plan.need.push(`protocols bgp system-as '${router.asn}'`);
  plan.prefer.push("protocols bgp parameters bestpath as-path multipath-relax");
  for (const { family } of acceptedByFamily(router)) {
    plan.prefer.push(`protocols bgp address-family ${family}-unicast maximum-paths ebgp '${maximumPaths}'`);
  }
  const group = groupLines(router);
  const neighbors = router.neighbors.map((neighbor) => neighborLines(router, neighbor));
  if (!router.link) {
    // Configuration that clusters share is kept when one of them is removed.
    plan.need.push(...group, ...neighbors.flatMap(({ identity }) => identity));
    plan.prefer.push(...neighbors.flatMap(({ manners }) => manners));
    plan.prefer.push(...new Set(router.preferred?.flatMap((address) => preferenceLines(router, address))));
  } else {
    plan.set.push(...group, ...neighbors.flatMap(({ identity, manners }) => [...identity, ...manners]));
    plan.set.push(...router.neighbors.flatMap((neighbor) => nextHopLines(router, neighbor)));
  }
  return plan;
}

/** Returns the paths of a cluster's own lists, route maps, peer group and neighbors. */
function bgpPaths(router: Router): string[] {
  return [
    ...acceptedByFamily(router).map(({ family, list }) => policyOf(family, list)),
    `policy route-map ${nextHopMap(router, "*")}`,
    `protocols bgp peer-group ${router.group}`,
    `protocols bgp neighbor * peer-group '${router.group}'`,
  ];
}

function policyOf(family: Family, list: string): string {
  return `policy prefix-list${family === "ipv6" ? "6" : ""} ${list}`;
}

export function vyosCommands({ notes, need, prefer, set }: VyosPlan): string {
  const commands = [...prefer, ...need, ...set].map((line) => `set ${line}`);
  return [...notes.map((note) => `# ${note}`), ...commands, ""].join("\n");
}

function addVlan(
  plan: VyosPlan,
  { clusterId, clusterName, bgp, loadBalancerRanges }: AddressPlan,
  vlan: RouterVlan,
  version: RouterConfig["version"],
  hasLeases: boolean,
): void {
  const vif = `interfaces ethernet ${vlan.parent} vif ${vlan.vlanId}`;
  const addresses = vlan.subnets.map(({ cidr, gateway }) => `${gateway}/${cidr.split("/")[1]}`);
  plan.own.push(vif);
  plan.set.push(
    `${vif} description 'cluster-${clusterName}'`,
    `${vif} mtu '${vlan.mtu}'`,
    // Nodes peer with the link-local address, which is the same on every network.
    ...[...addresses, ...(bgp ? [`${bgp.peer}/64`] : [])].map((address) => `${vif} address '${address}'`),
  );
  // Without BGP, nodes answer ARP and NDP for these addresses.
  for (const cidr of bgp ? [] : loadBalancerRanges) {
    const route = `protocols static route${cidr.includes(":") ? "6" : ""} ${cidr}`;
    plan.own.push(route);
    plan.set.push(`${route} interface ${vlan.parent}.${vlan.vlanId}`);
  }
  const subnet = vlan.subnets.find(({ cidr }) => !cidr.includes(":"));
  if (!subnet || (vlan.reservations.length === 0 && !hasLeases)) return;
  const network = `service dhcp-server shared-network-name CLUSTER-${clusterId}`;
  const words =
    version === "1.4"
      ? { gateway: "default-router", mac: "mac-address" }
      : { gateway: "option default-router", mac: "mac" };
  plan.own.push(network);
  plan.set.push(
    `${network} subnet ${subnet.cidr} ${words.gateway} '${subnet.gateway}'`,
    ...(version === "1.4" ? [] : [`${network} subnet ${subnet.cidr} subnet-id '${clusterId}'`]),
    ...vlan.reservations.flatMap(({ name, macAddress, address }) => {
      const mapping = `${network} subnet ${subnet.cidr} static-mapping ${name}`;
      return [`${mapping} ip-address '${address}'`, `${mapping} ${words.mac} '${macAddress}'`];
    }),
  );
}

function addPrefixLists(plan: VyosPlan, router: Router): void {
  for (const { family, list, ranges } of acceptedByFamily(router)) {
    const policy = policyOf(family, list);
    if (!router.link) {
      // A list must exist before a group can refer to it, and is kept without clusters.
      const last = `${policy} rule 65535`;
      const any = family === "ipv6" ? "::/0" : "0.0.0.0/0";
      plan.need.push(
        `${last} action 'deny'`,
        `${last} le '${family === "ipv6" ? 128 : 32}'`,
        `${last} prefix '${any}'`,
      );
      plan.own.push(`${policy} rule ${router.addresses.clusterId}??`);
    }
    for (const [index, { cidr, prefixLength, longest, what }] of ranges.entries()) {
      const rule = `${policy} rule ${router.firstRule + 10 * (index + 1)}`;
      plan.set.push(
        `${rule} action 'permit'`,
        `${rule} description '${what.replaceAll(" ", "-")}'`,
        ...(longest > prefixLength ? [`${rule} le '${longest}'`] : []),
        `${rule} prefix '${cidr}'`,
      );
    }
  }
}

function groupLines(router: Router): string[] {
  const { link } = router;
  const group = `protocols bgp peer-group ${router.group}`;
  return [
    // Nodes use IPv6 next hops for IPv4 routes, because the session uses IPv6.
    ...(link ? [`${group} capability extended-nexthop`, `${group} ttl-security hops '1'`] : []),
    ...(router.addresses.bgp?.bfd ? [`${group} bfd`] : []),
    ...acceptedByFamily(router).flatMap(({ family, list }) => [
      `${group} address-family ${family}-unicast prefix-list import '${list}'`,
      ...(link ? [`${group} address-family ${family}-unicast default-originate`] : []),
    ]),
  ];
}

/** The ASN belongs to the neighbor: VyOS rejects it here if the peer group also has one. */
function neighborLines(
  { group, link, addresses: { bgp } }: Router,
  { name, address, asn }: Router["neighbors"][number],
) {
  const neighbor = `protocols bgp neighbor ${address}`;
  return {
    identity: [
      ...(link ? [`${neighbor} interface source-interface '${link.interface}'`] : []),
      `${neighbor} peer-group '${group}'`,
      `${neighbor} remote-as '${asn}'`,
    ],
    manners: [
      `${neighbor} description '${name}'`,
      ...(bgp ? [`${neighbor} timers holdtime '${bgp.holdSeconds}'`] : []),
      ...(bgp ? [`${neighbor} timers keepalive '${bgp.keepaliveSeconds}'`] : []),
    ],
  };
}

/** Routes everything through one host. In IPv4, it announces other hosts in the router's subnet as the next hops of their nodes. */
function preferenceLines(router: Router, address: string): string[] {
  const family = `protocols bgp neighbor ${address} address-family ${familyOf(address)}-unicast`;
  const map = nextHopMap(router, "PEER");
  const ownHop = [
    `policy route-map ${map} rule 10 action 'permit'`,
    `policy route-map ${map} rule 10 set ip-next-hop 'peer-address'`,
    `${family} route-map import '${map}'`,
  ];
  return [`${family} weight '100'`, ...(familyOf(address) === "ipv4" ? ownHop : [])];
}

function nextHopMap({ group }: Router, node: string): string {
  return `${group}-NEXT-HOP-${node}`;
}

/**
 * Returns a route map that sets the global address of a node as the next hop. Current VyOS has FRR 10, which installs no
 * route with a link-local one. Version 1.4 also gets it, so that the routes remain when the router is upgraded.
 */
function nextHopLines(router: Router, { name, address, nextHop }: Router["neighbors"][number]): string[] {
  if (!nextHop) return [];
  const map = nextHopMap(router, name);
  const rule = `policy route-map ${map} rule 10`;
  return [
    `${rule} action 'permit'`,
    `${rule} set ipv6-next-hop global '${nextHop}'`,
    `${rule} set ipv6-next-hop prefer-global`,
    ...acceptedByFamily(router).map(
      ({ family }) => `protocols bgp neighbor ${address} address-family ${family}-unicast route-map import '${map}'`,
    ),
  ];
}
