/**
 * Keeps new downstream machines off hosts that are offline or in maintenance. The list of hosts is not part of a
 * machine's template, so its change replaces none.
 * Source: github.com/ionos-cloud/cluster-api-provider-proxmox, v0.9.0: internal/service/scheduler/vmscheduler.go (fails if
 * any allowed host does not answer), internal/service/vmservice/vm.go (an empty list means the template's host).
 */

import type { DownstreamConfig, SharedConfig } from "../../../config/index.ts";
import type { Warning } from "../../../model/effects.ts";
import { inUse } from "../../../model/machine-groups.ts";
import type { MaybeObserved } from "../../../model/observed.ts";
import { machineHosts, placedGroups } from "../infrastructure/cluster-api-hosts.ts";

/** Returns the hosts for new machines, and a warning for each host that is not available. */
export function machinePlacement(
  { proxmox, delivery, clusters }: DownstreamConfig,
  shared: SharedConfig,
  deployed: MaybeObserved | undefined,
): { hosts: string[]; warnings: Warning[] } {
  const place = machineHosts({ proxmox }, shared);
  const all = place.isLocal() ? place.hosts.slice(0, 1) : place.hosts;
  // The hosts of a pool are part of its template.
  const bound = Object.values(clusters)
    .flatMap((each) => inUse(placedGroups(each, place)))
    .flatMap(({ hosts }) => hosts ?? (place.isLocal() ? all : []));
  // The objects of a cluster that was shut down cannot change.
  const isOff = [...(deployed?.nodes.values() ?? [])].some(({ live }) => live?.isShutDown);
  const away =
    proxmox && !isOff ? [...new Set([...all, ...bound])].filter((host) => deployed?.unavailableHosts?.has(host)) : [];
  const canAvoid = delivery === "direct" && all.some((host) => !away.includes(host));
  const effectOn = (host: string): string => {
    const isOffline = deployed?.offlineHosts?.includes(host);
    if (isOffline && host === all[0] && !place.isLocal())
      return "so no downstream machine can be created, because it has their templates";
    if (bound.includes(host))
      return `${isOffline ? "so the pools that use it get no new machines" : "but the pools that use it can still create machines there"}; see docs/downstream-clusters.md#hosts-with-local-disks`;
    if (canAvoid) return "so it gets no new downstream machines; run `up` again when it is back";
    const effect = isOffline ? "so no downstream machine can be created" : "but can still get new downstream machines";
    return `${effect}; see docs/hosts.md#downstream-clusters`;
  };
  return {
    hosts: canAvoid ? all.filter((host) => !away.includes(host)) : all,
    warnings: away.map((host) => ({
      text: `host ${host} ${deployed?.unavailableHosts?.get(host)}, ${effectOn(host)}`,
      reason: "postponed",
    })),
  };
}
