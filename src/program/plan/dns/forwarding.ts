import { offersOf } from "../../../features/downstream/plan/management.ts";
import type { Forwarding } from "../../../features/router/resources/router-dns.ts";
import { familyOf } from "../../../model/ranges.ts";
import type { ClusterPlan } from "../plan.ts";
import { isPrivateRange, privateRanges } from "./local-names.ts";
import { nameServersOf } from "./lookups.ts";

/** Returns what the nameserver of the nodes must forward. Hosts translate addresses, so all private ranges can ask. */
export function forwardingOf(plan: ClusterPlan): Forwarding {
  const { zones = [], address } = offersOf(plan.config).powerdns ?? {};
  const { own, ofDownstream } = nameServersOf(plan);
  const servers = [...new Set([...own, ...(plan.downstream ? ofDownstream : [])])].filter(isPrivateRange);
  const clients = privateRanges.filter((range) => servers.some((server) => familyOf(server) === familyOf(range)));
  return { cluster: plan.facts.name, zones, address, servers, clients };
}
