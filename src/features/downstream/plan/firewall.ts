/**
 * The firewall of downstream machines. All clusters clone the same templates, so they are not filtered from each other.
 * Each change of these rules replaces all machines, also a change by a new version of Orrery.
 */
import type { DownstreamConfig, SharedConfig } from "../../../config/index.ts";
import { type Problem, problemIf } from "../../../config/problems.ts";
import { nodeRanges } from "../../../model/addressing.ts";
import type { AddressPlan } from "../../../model/facts.ts";
import { familyOf } from "../../../model/ranges.ts";
import type { TemplateFirewall } from "../infrastructure/template-firewall.ts";

/**
 * Plans the firewall of the VM templates; undefined if the machines are not filtered.
 * @param management addresses of the management cluster
 */
export function machineFirewall(
  { firewall, network, clusters }: DownstreamConfig,
  shared: SharedConfig,
  management: AddressPlan,
): TemplateFirewall | undefined {
  if (!firewall) return undefined;
  const { bridge, mtu, vlanId, nodeSubnet, clusterRange, loadBalancerRange } = network;
  const { managementRanges } = shared.firewall;
  const { snat } = management.sdn ?? {};
  const hosts =
    snat && snat !== "ipv6" ? Object.values(shared.proxmox.hosts).flatMap(({ addresses }) => addresses) : [];
  const managers = [
    ...managementRanges,
    ...nodeRanges(management),
    ...management.loopbackRanges,
    ...management.podSubnets,
    ...hosts,
  ];
  const apis = { proto: "tcp", dport: "50000,6443" };
  const balancers = Object.values(clusters).flatMap((cluster) => cluster.network?.loadBalancerRanges ?? []);
  const each = (ranges: string[]) => [...new Set(ranges)].filter((range) => familyOf(range) === "ipv4").sort();
  return {
    device: { bridge, mtu, ...(vlanId ? { vlanId } : {}) },
    rules: [
      ...(managementRanges.length === 0
        ? [{ ...apis, comment: "APIs" }]
        : each(managers).map((source) => ({ ...apis, source, comment: `APIs for ${source}` }))),
      // The subnet also has the router, and so its sessions of BGP.
      { source: nodeSubnet, comment: "downstream nodes" },
      { source: clusterRange, comment: "downstream pods" },
      ...each([loadBalancerRange, ...balancers]).map((dest) => ({ dest, comment: `load balancers ${dest}` })),
      { proto: "icmp", comment: "ping" },
    ],
  };
}

export function firewallProblems({ firewall, proxmox }: DownstreamConfig, shared: SharedConfig): Problem[] {
  return problemIf(firewall && !(proxmox && shared.firewall.enabled), {
    path: "downstream.firewall",
    value: true,
    message: "requires downstream.proxmox, and the firewall of the data center",
    hint: "set firewall.enabled in orrery:shared, or remove this setting",
  });
}
