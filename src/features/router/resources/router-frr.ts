import { acceptedByFamily, maximumPaths, type Router } from "./router-model.ts";

/** Returns the configuration with which a router or a Proxmox host accepts a cluster. */
export function frrText(router: Router): string {
  const { asn, link } = router;
  const lines = [
    ...router.notes.map((note) => `! ${note}`),
    ...prefixListLines(router),
    ...nextHopMaps(router).flatMap(({ lines }) => lines),
    "!",
    `router bgp ${asn}${link?.vrf ? ` vrf ${link.vrf}` : ""}`,
    ...groupLines(router),
    ...router.neighbors.flatMap((neighbor) => neighborLines(router, neighbor)),
    ...familyLines(router),
    ...(link?.vrf ? [...evpnLines, "exit", ...importLines(router, link.vrf)] : []),
    "exit",
    "",
  ];
  return lines.join("\n");
}

/** Announces the routes of a host's nodes to the other hosts. Proxmox VE only announces the default route of exit nodes. */
const evpnLines = [
  " address-family l2vpn evpn",
  "  advertise ipv4 unicast",
  "  advertise ipv6 unicast",
  " exit-address-family",
];

/**
 * Routes external traffic to the cluster. With local routing on exit nodes, Proxmox VE imports nothing from the zone.
 * All clusters share the route maps, because FRR only applies one to an address family.
 * Source: github.com/proxmox/pve-network, 1.3.0: src/PVE/Network/SDN/Controllers/EvpnPlugin.pm, Frr.pm.
 */
function importLines(router: Router, vrf: string): string[] {
  const families = acceptedByFamily(router);
  return [
    ...families.flatMap(({ keyword, list, suffix }) => [
      `route-map CLUSTERS-${suffix} permit ${router.addresses.clusterId}`,
      ` match ${keyword} address prefix-list ${list}`,
      "exit",
    ]),
    `router bgp ${router.asn}`,
    ...families.flatMap(({ family, suffix }) => [
      ` address-family ${family} unicast`,
      `  import vrf ${vrf}`,
      `  import vrf route-map CLUSTERS-${suffix}`,
      " exit-address-family",
    ]),
  ];
}

function prefixListLines(router: Router): string[] {
  return acceptedByFamily(router).flatMap(({ keyword, list, ranges, any }) => [
    ...ranges.map(({ cidr, prefixLength, longest }, index) => {
      const inside = longest > prefixLength ? ` le ${longest}` : "";
      return `${keyword} prefix-list ${list} seq ${router.firstRule + 10 * (index + 1)} permit ${cidr}${inside}`;
    }),
    `${keyword} prefix-list ${list}-OUT seq 10 permit ${any}`,
  ]);
}

/**
 * Returns a route map for each node that sets its global address as the next hop. FRR 10.3 treats the link-local next hop
 * as inaccessible and installs no route, and BIRD sends no other one.
 */
function nextHopMaps({ group, neighbors }: Router): { neighbor: string; map: string; lines: string[] }[] {
  return neighbors.flatMap(({ name, address, nextHop }) => {
    const map = `${group}-${name}`;
    const changes = [` set ipv6 next-hop global ${nextHop}`, " set ipv6 next-hop prefer-global"];
    return nextHop ? { neighbor: address, map, lines: [`route-map ${map} permit 10`, ...changes, "exit"] } : [];
  });
}

function groupLines({ group, addresses: { bgp }, link }: Router): string[] {
  return [
    " no bgp default ipv4-unicast",
    " bgp bestpath as-path multipath-relax",
    ` neighbor ${group} peer-group`,
    ` neighbor ${group} capability extended-nexthop`,
    ...(bgp ? [` neighbor ${group} timers ${bgp.keepaliveSeconds} ${bgp.holdSeconds}`] : []),
    // The nodes use the same setting. If only one side does, no session is established.
    ...(link ? [` neighbor ${group} ttl-security hops 1`] : []),
    ...(bgp?.bfd ? [` neighbor ${group} bfd`] : []),
  ];
}

function neighborLines({ group, link }: Router, { name, address, asn }: Router["neighbors"][number]): string[] {
  return [
    ` neighbor ${address} remote-as ${asn}`,
    ` neighbor ${address} peer-group ${group}`,
    ` neighbor ${address} description ${name}`,
    ...(link ? [` neighbor ${address} interface ${link.interface}`] : []),
  ];
}

/** The outgoing list is required too: without a policy in each direction, FRR exchanges no routes with other ASNs. */
function familyLines(router: Router): string[] {
  return acceptedByFamily(router).flatMap(({ family, list }) => [
    ` address-family ${family} unicast`,
    ...(router.link?.vrf ? ["  redistribute connected"] : []),
    `  neighbor ${router.group} activate`,
    `  neighbor ${router.group} default-originate`,
    `  neighbor ${router.group} prefix-list ${list} in`,
    `  neighbor ${router.group} prefix-list ${list}-OUT out`,
    ...nextHopMaps(router).map(({ neighbor, map }) => `  neighbor ${neighbor} route-map ${map} in`),
    `  maximum-paths ${maximumPaths}`,
    " exit-address-family",
  ]);
}
