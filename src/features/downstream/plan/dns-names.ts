/** The host names that downstream clusters and their management must resolve, and the DNS servers that they ask. */
import { offersOf } from "../../../addons/plan/offers.ts";
import { pathOf } from "../../../config/problems.ts";
import type { ClusterPlan } from "../../../program/plan/cluster-plan.ts";
import { serviceNamesOf } from "../../../program/plan/dns/local-names.ts";
import { asking, type Lookup, serversIn, type Target } from "../../../program/plan/dns/lookup.ts";
import { nameServersOf } from "../../../program/plan/dns/lookups.ts";
import { ifAllInside } from "../../../program/plan/dns/server-addresses.ts";
import { addonsOf } from "./implied-addons.ts";
import { planDownstreamAddresses } from "./network/downstream.ts";

export function downstreamLookups(plan: ClusterPlan): Lookup[] {
  if (!plan.downstream) return [];
  const { own, ofDownstream } = nameServersOf(plan);
  return [
    ...asking(plan, own, "machine.dnsServers", managementTargets(plan)),
    ...asking(plan, ofDownstream, "downstream.network.dnsServers", downstreamTargets(plan)),
  ];
}

function managementTargets({ config }: ClusterPlan): Target[] {
  const { proxmox, harvester, vault } = config.downstream ?? {};
  const servers = serversIn({ proxmox, harvester, vault }, ["downstream"]);
  return servers.map((server) => ({ ...server, user: "the management of downstream clusters" }));
}

function downstreamTargets({ config, shared, facts, addons, downstream: planned }: ClusterPlan): Target[] {
  const { downstream } = config;
  if (!planned || !downstream) return [];
  const site = { facts, addons, downstream, offers: offersOf(config), storage: shared.proxmox.diskStorage };
  return Object.entries(downstream.clusters).flatMap(([name, { bucket }]) => {
    const settings = addonsOf(name, site);
    const targets = [
      downstream.login ? config.machine.oidc?.issuerUrl : undefined,
      bucket && serviceNamesOf(site.offers, facts.domain).seaweedfs,
      ...(planned.addons[name] ?? []).flatMap((addon) => {
        const details = settings[addon.name];
        return typeof details === "object" ? serversIn(details.settings).map(({ target }) => target) : [];
      }),
    ];
    const path = pathOf(["downstream", "clusters", name]);
    return targets.map((target) => ({ target, path, user: `the downstream cluster ${name}` }));
  });
}

/** Warns about downstream clusters that only ask their own services. */
export function downstreamServerWarnings(plan: ClusterPlan): string[] {
  const { downstream } = plan.config;
  if (!downstream) return [];
  const { ofDownstream } = nameServersOf(plan);
  const { claims } = planDownstreamAddresses(downstream);
  return Object.entries(downstream.clusters).flatMap(([name, cluster]) => {
    const ranges = claims.flatMap(({ id, key, range }) =>
      id === cluster.id && key === "loadBalancerRanges" ? range : [],
    );
    return ifAllInside(name, ranges, ofDownstream, "downstream.network.dnsServers");
  });
}
