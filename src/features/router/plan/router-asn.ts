/**
 * Finds routers with the same ASN as the hosts.
 * In mode `sdn`, the Proxmox hosts have external BGP sessions with the router. FRR closes such a session with "Bad Peer
 * AS" if both ends have the same ASN, and the ASNs of hosts and routers have the same default.
 */

import type { ClusterConfig, StackFiles } from "../../../config/index.ts";
import { type Problem, problemIf } from "../../../config/problems.ts";
import type { NodePlan } from "../../../model/facts.ts";

/** An ASN that a stack file sets for a router, or for the hosts that peer with it. */
interface AsnUse {
  stack: string;
  router: string;
  of: "router" | "hosts";
  path: string;
  asn: number;
}

const otherAsn = "another ASN for the router, such as 65000";

/** Returns the routers that would have the ASN of their neighbors. Paths are relative to `orrery:cluster`. */
export function routerAsnProblems(stack: string, files: StackFiles): Problem[] {
  const uses = Object.entries(files.clusters).flatMap(([name, config]) => asnUses(name, config, files));
  return uses
    .filter(({ of }) => of === "hosts")
    .flatMap((hosts) => {
      const { router, asn } = hosts;
      const own = { path: "network.router", value: router, message: `has the ASN of the Proxmox hosts, ${asn}` };
      const configured = files.shared.routers[router]?.asn;
      if (configured !== undefined) {
        const hint = `set routers.${router}.asn in orrery:shared to ${otherAsn}`;
        return problemIf(hosts.stack === stack && configured === asn, { ...own, hint });
      }
      const equal = uses.filter((use) => use.of === "router" && use.router === router && use.asn === asn);
      return equal.flatMap((use): Problem[] => {
        if (use.stack === stack) {
          const message = `is also the ASN of the Proxmox hosts, which peer with ${router} for stack ${hosts.stack}`;
          return [{ path: use.path, value: asn, message, allowed: otherAsn }];
        }
        return problemIf(hosts.stack === stack, {
          ...own,
          hint: `set ${use.path} of stack ${use.stack} to ${otherAsn}`,
        });
      });
    });
}

function asnUses(stack: string, { network, downstream, release }: ClusterConfig, { shared }: StackFiles): AsnUse[] {
  const uses: AsnUse[] = [];
  const hasSpeaker = (shared.releases[release]?.bgpSpeaker ?? "none") !== "none";
  if (network.mode !== "external" && network.router !== undefined && hasSpeaker) {
    const of = network.mode === "sdn" ? "hosts" : "router";
    uses.push({ stack, router: network.router, of, path: "network.bgp.peerAsn", asn: network.bgp.peerAsn });
  }
  if (downstream?.network.router !== undefined) {
    const { router, routerAsn } = downstream.network;
    uses.push({ stack, router, of: "router", path: "downstream.network.routerAsn", asn: routerAsn });
  }
  return uses;
}

/**
 * Warns if the router of downstream clusters has the ASN of the hosts.
 * Unless both routers have a name, they can be two routers, or one with static routes to the hosts.
 */
export function routerAsnWarnings({ network, downstream }: ClusterConfig, nodes: readonly NodePlan[]): string[] {
  const hasSpeaker = nodes.some(({ asn }) => asn !== undefined);
  if (network.mode !== "sdn" || !hasSpeaker || downstream?.network.announcements !== "bgp") return [];
  const { router, routerAsn, gateway } = downstream.network;
  if (routerAsn !== network.bgp.peerAsn || (router !== undefined && network.router !== undefined)) return [];
  return [
    `downstream.network.routerAsn is ${routerAsn}, the ASN of the Proxmox hosts, so the hosts cannot peer with the router ${gateway}; set it to ${otherAsn}`,
  ];
}
