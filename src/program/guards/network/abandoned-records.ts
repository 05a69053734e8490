/**
 * Warns about the DNS records that external-dns stops managing. It only changes or deletes those in its domains that
 * carry its owner ID.
 * Source: github.com/kubernetes-sigs/external-dns, v0.21.0: plan/plan.go (`filterRecordsForPlan`, `calculateChanges`).
 */
import type { AddonPlan, Values } from "../../../addons/addon.ts";
import { isInZone } from "../../../model/dns-zones.ts";
import { chartIn, downstreamChart, type Objects } from "../../charts/delivered-addons.ts";
import type { ManagedCluster } from "../../plan/managed-cluster.ts";

interface Planned {
  addons: readonly AddonPlan[];
  managed?: readonly Pick<ManagedCluster, "name" | "addons">[];
}

/** @param before objects in the state or in Git */
export function abandonedRecordWarnings({ addons, managed = [] }: Planned, before: Objects): string[] {
  const isDns = ({ values }: AddonPlan): boolean => isExternalDns(values);
  return [
    ...addons
      .filter(isDns)
      .flatMap(({ name, values }) => abandoned(name, chartIn(before, { addon: name }).values, values)),
    ...managed.flatMap(({ name: cluster, addons: planned }) =>
      planned
        .filter(isDns)
        .flatMap(({ name, values }) =>
          abandoned(`${cluster}/${name}`, downstreamChart(before, cluster, name)?.values, values),
        ),
    ),
  ];
}

/**
 * Recognizes external-dns by its values. For Pi-hole, it has the `noop` registry, because Pi-hole has no TXT records
 * for an owner.
 */
function isExternalDns({ txtOwnerId, registry }: Values): boolean {
  return txtOwnerId !== undefined || registry === "noop";
}

function abandoned(addon: string, old: Values | undefined, values: Values): string[] {
  if (!old || !isExternalDns(old)) return [];
  const [previous = [], domains = []] = [old, values].map(({ domainFilters }) => (domainFilters ?? []) as string[]);
  // Without a filter, external-dns manages all zones. A Sveltos profile for several clusters has templates (`{{`)
  // instead of values, which are not compared.
  const isKept = (domain: string): boolean => domain.includes("{{") || domains.some((zone) => isInZone(domain, zone));
  const left = previous.length === 0 ? ["other domains"] : previous.filter((domain) => !isKept(domain));
  const owner = String(old.txtOwnerId);
  const hasNewOwner = old.registry === "txt" && !owner.includes("{{") && owner !== values.txtOwnerId;
  return [
    ...(domains.length > 0 && left.length > 0 ? [`in ${left.join(", ")}`] : []),
    ...(hasNewOwner ? [`with the previous owner ${owner}`] : []),
  ].map(
    (which) =>
      `add-on ${addon} no longer updates or deletes its records ${which}, so they can point at addresses that other Services get; ` +
      `delete them${old.registry === "noop" ? "" : " and their TXT records"} at the DNS provider after this change is applied`,
  );
}
