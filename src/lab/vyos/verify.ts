/**
 * Checks of VyOS during a commit, one part of the configuration at a time. Source: vyos/vyos-1x, branch sagitta,
 * `src/conf_mode/`: policy.py, interfaces_ethernet.py, protocols_bgp.py, service_dhcp-server.py, and the priorities in
 * `interface-definitions/`.
 */
import { contains, parseRange } from "../../model/ranges.ts";
import { type Tree, treeAt } from "./config-tree.ts";
import type { VyosVersion } from "./schema.ts";

/** Parts in the order of their commit. Each is committed as a whole, or not at all if `verify` returns a problem. */
export const commitParts: { path: string[]; verify(candidate: Tree, version: VyosVersion): string | undefined }[] = [
  { path: ["policy"], verify: verifyPolicy },
  { path: ["interfaces", "ethernet"], verify: verifyEthernet },
  { path: ["nat"], verify: () => undefined },
  { path: ["protocols", "static"], verify: () => undefined },
  { path: ["protocols", "bgp"], verify: verifyBgp },
  { path: ["service", "dhcp-server"], verify: verifyDhcp },
  { path: ["service", "ssh"], verify: () => undefined },
  { path: ["system"], verify: () => undefined },
];

function verifyPolicy(candidate: Tree): string | undefined {
  for (const kind of ["prefix-list", "prefix-list6"]) {
    for (const [list, { rule: rules = {} }] of Object.entries(treeAt(candidate, "policy", kind) ?? {})) {
      for (const [number, rule] of Object.entries(rules)) {
        if (!rule.action) return `Action must be specified for "${kind} ${list} rule ${number}"!`;
        if (!rule.prefix) return `A prefix must be specified for "${kind} ${list} rule ${number}"!`;
      }
    }
  }
  return undefined;
}

function verifyEthernet(candidate: Tree): string | undefined {
  const names = Object.keys(treeAt(candidate, "interfaces", "ethernet") ?? {});
  const unknown = names.find((name) => !/^eth[0-3]$/.test(name));
  if (unknown) return `Interface "${unknown}" does not exist!`;
  const addresses = addressesOf(candidate).filter((address) => !address.startsWith("fe80:"));
  const twice = addresses.find((address, index) => addresses.indexOf(address) < index);
  return twice && `Address "${twice}" is assigned twice!`;
}

/** Returns the addresses of all interfaces and their VLANs. */
function addressesOf(candidate: Tree): string[] {
  return Object.values(treeAt(candidate, "interfaces", "ethernet") ?? {})
    .flatMap((ethernet) => [ethernet, ...Object.values(ethernet.vif ?? {})])
    .flatMap((link) => Object.keys(link.address ?? {}));
}

function verifyBgp(candidate: Tree): string | undefined {
  const bgp = treeAt(candidate, "protocols", "bgp");
  if (!bgp) return undefined;
  if (!bgp["system-as"]) return "BGP system-as number must be defined!";
  const groups = bgp["peer-group"] ?? {};
  for (const [address, neighbour] of Object.entries(bgp.neighbor ?? {})) {
    const [group] = Object.keys(neighbour["peer-group"] ?? {});
    if (group && !groups[group]) return `Specified peer-group "${group}" for neighbor "${address}" does not exist!`;
    if (!neighbour["remote-as"] && !(group && groups[group]?.["remote-as"])) {
      return `Neighbor "${address}" remote-as must be set!`;
    }
  }
  for (const [range, listening] of Object.entries(bgp.listen?.range ?? {})) {
    const [group] = Object.keys(listening["peer-group"] ?? {});
    if (!group) return `Listen range for prefix "${range}" has no peer group configured.`;
    if (!groups[group]) return `Peer-group "${group}" for listen range "${range}" does not exist!`;
    if (!groups[group]["remote-as"]) return `Peer-group "${group}" requires remote-as to be set!`;
  }
  for (const peer of [...Object.values(groups), ...Object.values(bgp.neighbor ?? {})]) {
    for (const [family, kind] of [
      ["ipv4-unicast", "prefix-list"],
      ["ipv6-unicast", "prefix-list6"],
    ] as const) {
      const lists = treeAt(peer, "address-family", family, "prefix-list") ?? {};
      for (const list of Object.values(lists).flatMap((names) => Object.keys(names))) {
        if (!treeAt(candidate, "policy", kind, list)) return `${kind} ${list} does not exist!`;
      }
      const maps = treeAt(peer, "address-family", family, "route-map") ?? {};
      for (const map of Object.values(maps).flatMap((names) => Object.keys(names))) {
        if (!treeAt(candidate, "policy", "route-map", map)) return `Specified route-map "${map}" does not exist!`;
      }
    }
  }
  return undefined;
}

function verifyDhcp(candidate: Tree, version: VyosVersion): string | undefined {
  const server = treeAt(candidate, "service", "dhcp-server");
  if (!server || server.disable) return undefined;
  const networks = Object.entries(server["shared-network-name"] ?? {});
  if (networks.length === 0) return "No DHCP shared networks configured.";
  const addresses = addressesOf(candidate).map((address) => address.replace(/\/.*$/, ""));
  let isConnected = false;
  for (const [name, network] of networks) {
    if (!network.subnet) return `No subnets defined for ${name}. At least one lease subnet must be configured.`;
    for (const [cidr, subnet] of Object.entries(network.subnet)) {
      if (version === "1.5" && !subnet["subnet-id"]) return `Unique subnet ID not specified for subnet "${cidr}"`;
      const range = parseRange(cidr);
      const inside = (address: string) => contains(range, parseRange(address));
      isConnected ||= !network.disable && addresses.some(inside);
      if (!subnet.range && !subnet["static-mapping"]) {
        return `No DHCP address range or active static-mapping configured within shared-network "${name}, ${cidr}"!`;
      }
      for (const [mapping, host] of Object.entries(subnet["static-mapping"] ?? {})) {
        const [address = ""] = Object.keys(host["ip-address"] ?? {});
        if (!inside(address))
          return `Configured static lease address for mapping "${mapping}" is not within "${cidr}"!`;
        if (!host["mac-address"] && !host.mac) return `MAC address required for static mapping "${mapping}"!`;
      }
    }
  }
  if (networks.every(([, { disable }]) => disable)) return "At least one shared network must be active!";
  const listening = Object.keys(server["listen-address"] ?? {});
  const missing = listening.find((address) => !addresses.includes(address));
  if (missing) return `listen-address "${missing}" not configured on any interface`;
  if (isConnected || listening.length > 0) return undefined;
  return "None of the configured subnets have an appropriate primary IP address on any broadcast interface configured";
}
