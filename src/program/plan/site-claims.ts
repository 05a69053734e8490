/**
 * Collects the external things that the clusters of a stack file manage, such as DNS records, without planning the
 * clusters. Pure functions.
 */

import { dnsClaim, powerDnsSystem } from "../../addons/external-dns.ts";
import { mergeAddons } from "../../addons/merge.ts";
import type { ClaimFacts, OutsideClaim } from "../../addons/outside-claims.ts";
import { selectAddons } from "../../addons/plan/addon-selection.ts";
import { catalogue } from "../../catalogue/index.ts";
import type { ClusterConfig } from "../../config/index.ts";
import { plannedOnce } from "./site.ts";

export interface SiteClaim extends OutsideClaim {
  stack: string;
  cluster: string;
  isDownstream: boolean;
  addon: string;
}

/**
 * Returns the external things that a stack's add-ons manage. It skips invalid add-ons, which their own plan reports.
 */
export const claimsOf = plannedOnce((stack, config, { siteId }): SiteClaim[] => {
  const { name = stack, domain, downstream } = config;
  const entries = catalogue().filter(({ owns }) => owns);
  const ofCluster = (settings: ClusterConfig, facts: ClaimFacts, isDownstream: boolean): SiteClaim[] =>
    selectAddons(settings, entries).selected.flatMap(({ addon, settings, values }) =>
      (addon.owns?.(facts, settings, values) ?? []).map((claim) => ({
        ...claim,
        stack,
        cluster: facts.name,
        isDownstream,
        addon: addon.name,
      })),
    );
  const zone = downstream?.domain ?? domain;
  const ofChildren = Object.entries(downstream?.clusters ?? {}).flatMap(([child, { addons, labels }]) => {
    const settings = { ...config, labels, addons: mergeAddons(downstream?.addons ?? {}, addons) };
    const facts = { name: child, domain: zone && `${child}.${zone}`, siteId };
    return [...ofCluster(settings, facts, true), ...managedDnsClaims(stack, config, facts)];
  });
  return [...ofCluster(config, { name, domain, siteId }, false), ...ofChildren];
});

/**
 * Returns the DNS records that the management cluster writes for a downstream cluster. With `downstream.dns`, it runs
 * an external-dns for each, with that cluster's name as the owner ID.
 */
function managedDnsClaims(stack: string, config: ClusterConfig, { name, domain }: ClaimFacts): SiteClaim[] {
  if (!config.downstream?.dns || !domain) return [];
  const entries = catalogue().filter((entry) => entry.name === "external-dns-powerdns");
  return selectAddons(config, entries).selected.map(({ addon, settings }) => {
    const system = powerDnsSystem(config.name ?? stack, settings as Parameters<typeof powerDnsSystem>[1]);
    const claim = dnsClaim(system, { name, domain }, { policy: "sync", ownerId: name }, {});
    return { ...claim, fix: () => undefined, stack, cluster: name, isDownstream: true, addon: addon.name };
  });
}
