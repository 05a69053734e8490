/** Finds add-ons whose programs do not do what the stack file sets. */
import type { AddonPlan } from "../../../src/addons/addon.ts";
import { isInZone } from "../../../src/model/dns-zones.ts";
import type { ClusterPlan } from "../../../src/program/plan/plan.ts";
import { listAt, settingAt } from "../../../src/talos/config/patches/stack-patches.ts";
import { bag, list } from "../pods.ts";

/**
 * A node that forwards an outside request for a Service replaces its source address, so the request has the identity of
 * that node. Only the setting `allowAllNodes` accepts this for all nodes.
 * Source: github.com/cilium/cilium, v1.20.5: Documentation/network/kubernetes/kubeproxy-free.rst (SNAT mode).
 */
export function forwardingProblems({ objectsBefore, objects }: AddonPlan, settings: unknown): string[] {
  if (bag(settings).allowAllNodes) return [];
  return [...objectsBefore, ...objects].flatMap(({ kind, metadata, spec }) => {
    const entities = list(bag(spec).ingress).flatMap(({ fromEntities }) => fromEntities);
    const allows = (...names: string[]): boolean => names.some((name) => entities.includes(name));
    if (!allows("remote-node", "cluster") || allows("world", "all")) return [];
    return `${kind} ${metadata.name} allows outside requests that another node forwards`;
  });
}

/**
 * external-dns skips a zone of PowerDNS unless the zone's own name matches a domain filter.
 * Source: github.com/kubernetes-sigs/external-dns, v0.21.0: provider/pdns/pdns.go (`partitionZones`).
 */
export function zoneProblems({ values, warnings = [] }: AddonPlan, { config }: ClusterPlan): string[] {
  if (settingAt(values, "provider.name") !== "pdns" || warnings.length > 0) return [];
  const filters = listAt<string>(values, "domainFilters");
  const zones = listAt<string>(config.addons, "powerdns.settings.zones");
  const managed = zones.filter((zone) => filters.some((filter) => isInZone(zone, filter)));
  return filters
    .filter((domain) => !managed.some((zone) => isInZone(domain, zone) || isInZone(zone, domain)))
    .map((domain) => `external-dns finds no zone for ${domain}, and the plan does not warn`);
}

/**
 * Spegel removes all registry files of a node, and restores only the mirrors of listed registries.
 * Source: github.com/spegel-org/spegel, v0.7.4: pkg/oci/containerd.go (`AddMirrorConfiguration`).
 */
export function mirrorProblems({ chart, values }: AddonPlan, { shared }: ClusterPlan): string[] {
  if (chart?.name !== "spegel") return [];
  const kept = settingAt(values, "spegel.prependExisting") ? listAt<string>(values, "spegel.mirroredRegistries") : [];
  return Object.keys(shared.registryMirrors)
    .filter((registry) => !kept.some((url) => URL.parse(url)?.host === registry))
    .map((registry) => `Spegel removes the mirrors of ${registry}`);
}
