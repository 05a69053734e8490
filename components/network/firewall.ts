/** Firewall rules for the nodes of a cluster, as one Proxmox security group per cluster. */

import { upWithRefresh } from "../../src/config/command-name.ts";
import { nodeRanges } from "../../src/model/addressing.ts";
import type { AddressPlan, Family, NodePlan } from "../../src/model/facts.ts";
import { familyOf } from "../../src/model/ranges.ts";
import type { ProxmoxApi } from "../../src/proxmox/api.ts";
import { hasRule, isSameRule, type Rule } from "../../src/proxmox/firewall/rules.ts";

/** A Proxmox VE firewall rule. `source` and `dest` can only contain one address family. */
export interface FirewallRule {
  type: "in";
  action: "ACCEPT";
  proto?: string;
  dport?: string;
  source?: string;
  dest?: string;
  comment: string;
}

/** Ports of the Talos API and Kubernetes API, which users and tools outside the cluster need too. */
const managementPorts = ["50000", "6443"];

/** Ports that the cluster's pods reach on its nodes. Proxmox accepts 15 ports in a rule, and a range counts as two. */
const podPorts = [
  "2381", // metrics of etcd
  "10250", // kubelet
  "10257", // controller manager
  "10259", // scheduler
  "4240", // Cilium health
  "4244", // Hubble
  "9100", // node exporter
  "9962:9965", // metrics of the Cilium agent, operator, Envoy and Hubble
];

/** Bidirectional forwarding detection over one hop, control and echo. */
const bfdPorts = "3784:3785";

/** The kinds of rules, without their addresses. */
const kinds = {
  management: { proto: "tcp", dport: managementPorts.join(","), comment: "Talos API, Kubernetes API" },
  nodes: { comment: "nodes among themselves" },
  nodePorts: {
    proto: "tcp",
    dport: [...managementPorts, ...podPorts].join(","),
    comment: "APIs and metrics of the nodes, for pods",
  },
  device: { comment: "additional network" },
  bgp: { proto: "tcp", dport: "179", comment: "BGP" },
  bfd: { proto: "udp", dport: bfdPorts, comment: "BFD" },
  pods: { comment: "pods" },
  loadBalancers: { comment: "load balancers" },
};

export type SecurityGroup = ReturnType<typeof securityGroup>;

/** Returns the groups of hosts that need the security group. */
export function groupsWithNodes<G extends { hosts: string[] }>(all: readonly G[], nodes: readonly NodePlan[]): G[] {
  return all.filter(({ hosts }) => all.length === 1 || nodes.some(({ vm }) => hosts.includes(vm?.host ?? "")));
}

/** Returns the Pulumi name of a security group. @param suffix identifies a group of hosts with its own API endpoint */
export function groupResourceName(cluster: string, suffix: string): string {
  return `${cluster}-security-group${suffix}`;
}

/**
 * Returns the name, comment and rules of a cluster's security group.
 * @param managementRanges ranges that can reach the management ports; empty for all
 */
export function securityGroup(plan: AddressPlan, managementRanges: string[], nodes: readonly NodePlan[] = []) {
  return {
    // Use the cluster's ID, because the name can only have 2 to 18 letters, digits and dashes.
    name: `cluster-${plan.clusterId}`,
    comment: `nodes of cluster ${plan.clusterName}`,
    rules: [
      ...managementRules(managementRanges),
      ...internalRules(plan),
      ...deviceRules(nodes),
      ...bgpRules(plan),
      ...trafficRules(plan),
      accept({ proto: "icmp", comment: "ping" }),
      // IPv6 requires neighbor discovery, which uses ICMPv6.
      accept({ proto: "ipv6-icmp", comment: "neighbour discovery, ping" }),
    ],
  };
}

/**
 * Returns why the security group cannot be created; undefined if it can. Pulumi's Proxmox VE provider would adopt an
 * administrator's group of the same name, overwrite that group's rules in the next run, and delete it with the cluster.
 */
export async function foreignGroup(
  api: Pick<ProxmoxApi, "call">,
  { name, comment }: { name: string; comment: string },
) {
  const groups = await api.call<{ group: string; comment?: string }[]>("GET", "/cluster/firewall/groups");
  if (!groups.some((each) => each.group === name && each.comment !== comment)) return undefined;
  return foreignGroupText(name, comment, false);
}

/**
 * Returns the error for a security group that has the name of Orrery's, but belongs to an administrator.
 * @param isStored whether the state still lists a group of this name that Orrery created
 */
export function foreignGroupText(name: string, comment: string, isStored: boolean): string {
  const hint = isStored ? `, then run ${upWithRefresh()}` : ", or use another cluster ID";
  return `the security group ${name} already exists, and does not have the comment "${comment}"; rename it in Proxmox VE${hint}`;
}

/**
 * Guesses whether Orrery wrote a rule in the state for addresses that have since changed. This is for states that do
 * not yet list which rules are Orrery's. If the state also has the planned rule of the same kind, `rule` counts as an
 * administrator's copy that a refresh has picked up.
 */
export function isFormerRule(rule: Rule, stored: readonly Rule[], planned: readonly Rule[]): boolean {
  const isIpv6 = ({ source = "", dest = "" }: Rule) => `${source}${dest}`.includes(":");
  const isOriginal = (each: Rule) => isSameRule(kindOf(each), kindOf(rule)) && isIpv6(each) === isIpv6(rule);
  return hasOwnKind(rule) && !planned.some((each) => isOriginal(each) && hasRule(stored, each));
}

/** Returns whether a rule equals one of Orrery's `kinds`, apart from its addresses. */
export function hasOwnKind(rule: Rule): boolean {
  return hasRule(Object.values(kinds).map(accept), kindOf(rule));
}

function kindOf(rule: Rule): Rule {
  return { ...rule, source: "", dest: "" };
}

function managementRules(managementRanges: string[]): FirewallRule[] {
  if (managementRanges.length === 0) return [accept(kinds.management)];
  return byFamily(managementRanges, (source) => accept({ ...kinds.management, source }));
}

/** Traffic between nodes is not restricted: etcd, kubelet, tunnels and add-ons with host networking. */
function internalRules(plan: AddressPlan): FirewallRule[] {
  const nodes = [...nodeRanges(plan), ...plan.loopbackRanges];
  return [
    ...byFamily(nodes, (source) => accept({ ...kinds.nodes, source })),
    ...byFamily(plan.podSubnets, (source) => accept({ ...kinds.nodePorts, source })),
  ];
}

/** The group also filters additional network devices. Traffic within each of their subnets is not restricted. */
function deviceRules(nodes: readonly NodePlan[]): FirewallRule[] {
  const subnets = nodes.flatMap(({ settings }) => settings.networkDevices ?? []).flatMap(({ subnets }) => subnets);
  return [...new Set(subnets)].sort().map((cidr) => accept({ ...kinds.device, source: cidr, dest: cidr }));
}

/** Allows BGP and BFD sessions, which run between link-local addresses. */
function bgpRules({ bgp }: AddressPlan): FirewallRule[] {
  if (!bgp) return [];
  const rules = [accept({ ...kinds.bgp, source: "fe80::/10" })];
  if (bgp.bfd) rules.push(accept({ ...kinds.bfd, source: "fe80::/10" }));
  return rules;
}

/**
 * Allows traffic to pods, whose addresses are routed, and to load balancers. Kubernetes network policies filter both.
 */
function trafficRules(plan: AddressPlan): FirewallRule[] {
  const own = [...nodeRanges(plan), ...plan.loopbackRanges, ...plan.podSubnets];
  const pods = plan.podSubnets.flatMap((dest) => {
    const sources = own.filter((cidr) => familyOf(cidr) === familyOf(dest));
    return [accept({ ...kinds.pods, source: sources.join(","), dest })];
  });
  // Give each `first-last` range its own rule, because Proxmox VE does not accept one in a list.
  const spans = plan.loadBalancerRanges.filter((range) => range.includes("-"));
  const lists = byFamily(
    plan.loadBalancerRanges.filter((range) => !spans.includes(range)),
    String,
  );
  return [...pods, ...[...lists, ...spans].map((dest) => accept({ ...kinds.loadBalancers, dest }))];
}

/**
 * Splits a comma-separated list into parts that fit into one rule.
 * Source: github.com/proxmox/pve-firewall, src/PVE/Firewall.pm: the lists of a rule have up to 512 characters.
 */
const longestLists = /[^,].{0,511}(?=,|$)/g;

function byFamily<T>(cidrs: string[], rule: (list: string) => T): T[] {
  const families: Family[] = ["ipv6", "ipv4"];
  const all = families.map((family) => cidrs.filter((cidr) => familyOf(cidr) === family).join(","));
  return all.flatMap((list) => list.match(longestLists) ?? []).map(rule);
}

function accept(rule: Omit<FirewallRule, "type" | "action">): FirewallRule {
  return { type: "in", action: "ACCEPT", ...rule };
}
