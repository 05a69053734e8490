/** FRR's configuration for a node. Source for its paths: sulibot/frr-talos-extension. */
import type { ConfigDocument, SpeakerFacts } from "../types.ts";

/** Peer group for connections from Cilium on the same node. */
const cilium = "CILIUM-PEERS";

/** Returns the extension service `frr` with its daemons, vtysh and routing configuration. */
export function frrDocument(facts: SpeakerFacts): ConfigDocument {
  return {
    apiVersion: "v1alpha1",
    kind: "ExtensionServiceConfig",
    name: "frr",
    configFiles: [
      { mountPath: "/etc/frr/daemons", content: daemons },
      { mountPath: "/etc/frr/vtysh.conf", content: "service integrated-vtysh-config\n" },
      { mountPath: "/etc/frr/frr.conf", content: frrConfiguration(facts) },
    ],
  };
}

/**
 * Configures one unnumbered session over the node's link to the host, for both address families with IPv6 next hops.
 * The node accepts the default route, and announces its loopbacks and Cilium's routes. Both ends require the TTL of a
 * direct connection. Cilium connects from the node itself: FRR does not support a local address as a neighbor, but it
 * accepts connections from a range, if the interface is set. FRR has no route to Cilium's next hop `::1`, so a route
 * map replaces it with the node's loopback address. FRR only accepts its own address as a next hop with
 * `allow-martian-nexthop`.
 */
function frrConfiguration(facts: SpeakerFacts): string {
  const { bgp, ciliumAddress } = facts;
  const loopback = facts.loopbacks.find((address) => address.includes(":"));
  const families = [
    { name: "ipv4", keyword: "ip", full: 32, any: "0.0.0.0/0", matches: (range: string) => !range.includes(":") },
    { name: "ipv6", keyword: "ipv6", full: 128, any: "::/0", matches: (range: string) => range.includes(":") },
  ];
  const lists = families.flatMap(({ keyword, full, any, matches }) => [
    `${keyword} prefix-list DEFAULT seq 5 permit ${any}`,
    ...facts.loopbacks.filter(matches).map((address) => `${keyword} prefix-list OWN seq 5 permit ${address}/${full}`),
    ...facts.announcedRanges
      .filter(matches)
      .map((range, index) => `${keyword} prefix-list CILIUM seq ${5 * (index + 1)} permit ${range} le ${full}`),
  ]);
  const peers = [
    ` neighbor ${bgp.peer} remote-as ${bgp.peerAsn}`,
    ` neighbor ${bgp.peer} interface ${facts.interface}`,
    ` neighbor ${bgp.peer} description host`,
    ` neighbor ${bgp.peer} timers ${bgp.keepaliveSeconds} ${bgp.holdSeconds}`,
    ` neighbor ${bgp.peer} capability extended-nexthop`,
    ` neighbor ${bgp.peer} ttl-security hops 1`,
    ...(bgp.bfd ? [` neighbor ${bgp.peer} bfd`] : []),
    ` neighbor ${cilium} peer-group`,
    ` neighbor ${cilium} remote-as ${bgp.ciliumAsn}`,
    ` neighbor ${cilium} description cilium`,
    ` neighbor ${cilium} passive`,
    ` neighbor ${cilium} ebgp-multihop 2`,
    ` neighbor ${cilium} update-source lo`,
    ` neighbor ${cilium} capability extended-nexthop`,
    ` bgp listen range ${ciliumAddress}/${ciliumAddress.includes(":") ? 128 : 32} peer-group ${cilium}`,
  ];
  const addressFamilies = families.flatMap(({ name, full, matches }) => [
    ` address-family ${name} unicast`,
    ...facts.loopbacks.filter(matches).map((address) => `  network ${address}/${full}`),
    `  neighbor ${bgp.peer} activate`,
    `  neighbor ${bgp.peer} route-map FROM-HOST in`,
    `  neighbor ${bgp.peer} route-map TO-HOST out`,
    `  neighbor ${cilium} activate`,
    `  neighbor ${cilium} route-map FROM-CILIUM in`,
    `  neighbor ${cilium} route-map NOTHING out`,
    " exit-address-family",
  ]);
  const lines = [
    "frr defaults datacenter",
    `hostname ${facts.nodeName}`,
    "log stdout informational",
    "service integrated-vtysh-config",
    ...lists,
    ...routeMap("FROM-HOST", ["DEFAULT"]),
    ...routeMap("TO-HOST", ["OWN", "CILIUM"]),
    ...routeMap("FROM-CILIUM", ["CILIUM"], [` set ipv6 next-hop global ${loopback}`]),
    "route-map NOTHING deny 10",
    `router bgp ${facts.asn}`,
    ` bgp router-id ${facts.routerId}`,
    " bgp allow-martian-nexthop",
    " bgp graceful-restart",
    " no bgp default ipv4-unicast",
    ...peers,
    ...addressFamilies,
    "",
  ];
  return lines.join("\n");
}

function routeMap(name: string, prefixLists: string[], changes: string[] = []): string[] {
  return prefixLists.flatMap((list, index) =>
    ["ip", "ipv6"].flatMap((keyword, family) => [
      `route-map ${name} permit ${10 * (2 * index + family + 1)}`,
      ` match ${keyword} address prefix-list ${list}`,
      ...changes,
    ]),
  );
}

const daemons = `${["bgpd=yes", "zebra=yes", "staticd=yes", "bfdd=yes", "vtysh_enable=yes", 'zebra_options="-A 127.0.0.1"', 'bgpd_options="-A 127.0.0.1"', 'staticd_options="-A 127.0.0.1"', 'bfdd_options="-A 127.0.0.1"'].join("\n")}\n`;
