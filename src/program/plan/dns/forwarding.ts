import { offersOf } from "../../../addons/plan/offers.ts";
import { familyOf } from "../../../model/ranges.ts";
import type { ClusterPlan } from "../plan.ts";
import { isPrivateRange, privateRanges } from "./local-names.ts";
import { nameServersOf } from "./lookups.ts";

/** The zones that the router, as the nodes' nameserver, must forward to the cluster's PowerDNS. */
export interface Forwarding {
  cluster: string;
  zones: readonly string[];
  /** Fixed address of PowerDNS. */
  address: string | undefined;
  /** Addresses of the router that nodes use as nameservers. */
  servers: readonly string[];
  /** Ranges that can ask the router. */
  clients: readonly string[];
}

/**
 * Plans that forwarding. All private ranges are allowed as clients, because the Proxmox hosts apply NAT to the queries.
 */
export function forwardingOf(plan: ClusterPlan): Forwarding {
  const { zones = [], address } = offersOf(plan.config).powerdns ?? {};
  const { own, ofDownstream } = nameServersOf(plan);
  const servers = [...new Set([...own, ...(plan.managed && plan.config.downstream ? ofDownstream : [])])].filter(
    isPrivateRange,
  );
  const clients = privateRanges.filter((range) => servers.some((server) => familyOf(server) === familyOf(range)));
  return { cluster: plan.facts.name, zones, address, servers, clients };
}
