import type { SharedConfig } from "../../src/config/index.ts";
import type { AddressPlan } from "../../src/model/facts.ts";
import { familyOf } from "../../src/model/ranges.ts";

/**
 * Returns the commands that route a cluster in mode `sdn` through an exit node. BGP alone is not enough: a controller of
 * Proxmox VE only announces the address family of its own session.
 * Source: github.com/proxmox/pve-network, 1.3.0: src/PVE/Network/SDN/Controllers/BgpPlugin.pm (`generate_frr_config`).
 */
export function staticRoutes(plan: AddressPlan, { sdn, proxmox }: Pick<SharedConfig, "sdn" | "proxmox">): string {
  const cluster = `# cluster ${plan.clusterName}`;
  if (!plan.sdn) return `${cluster} is in mode ${plan.mode}: its gateway routes to the nodes\n`;
  const exits = sdn?.primaryExitNode ? [sdn.primaryExitNode] : (sdn?.exitNodes ?? []);
  if (exits.length === 0) return `${cluster} cannot be reached from outside its zone; set sdn.exitNodes\n`;
  const addresses = exits.flatMap((host) => proxmox.hosts[host]?.addresses ?? []);
  const announced = plan.bgp ? [...plan.loadBalancerRanges, ...plan.loopbackRanges] : [];
  const ranges = [...plan.nodeSubnets.map(({ cidr }) => cidr), ...plan.globalSubnets, ...announced];
  const lines = ranges.map((cidr) => {
    const family = familyOf(cidr);
    const hop = addresses.find((address) => familyOf(address) === family);
    if (hop) return `ip route add ${cidr} via ${hop}`;
    const other = family === familyOf(plan.vip) ? ", or change network.primaryFamily before the first `up`" : "";
    const name = family === "ipv6" ? "IPv6" : "IPv4";
    return `# no route to ${cidr}: add an ${name} address to proxmox.hosts.${exits[0]}.addresses${other}`;
  });
  return [`${cluster}, with the endpoint ${plan.endpoint}`, ...lines, ""].join("\n");
}

/** Translates the result of {@link staticRoutes} into commands for VyOS. */
export function vyosRoutes(routes: string): string {
  return routes.replace(
    /^ip route add (\S+) via/gm,
    (_, cidr: string) => `set protocols static ${familyOf(cidr) === "ipv6" ? "route6" : "route"} ${cidr} next-hop`,
  );
}
