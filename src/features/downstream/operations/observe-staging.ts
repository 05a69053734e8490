/** Reads the add-ons in the downstream clusters of a staging cluster. */

import { workloadNames } from "../../../addons/delivery/expected-addons.ts";
import { entryOf } from "../../../addons/versions/upgrade-rules.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { Deployed } from "../../../model/facts.ts";
import { messageOf } from "../../../model/message.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { readCredentials } from "../../../operations/managed/downstream-cluster.ts";
import type { ExpectedAddon } from "../../../operations/observed/platform/types.ts";
import type { Staging } from "../../../operations/upgrade/observe-staging.ts";
import { storedCharts } from "../../../program/charts/stored-charts.ts";
import { readUnfinishedDeliveries, type UnfinishedDelivery } from "./unfinished-deliveries.ts";

/** @param addonsOf returns the add-ons to check in a downstream cluster. Without any, that cluster is not read */
export async function observeDownstream(
  { name, deployed, kubectl, signal, problems, read, line }: Staging,
  addonsOf: (downstream: string) => ExpectedAddon[],
): Promise<void> {
  let unfinished: UnfinishedDelivery | undefined;
  for (const downstream of downstreamNames(deployed)) {
    const [place, addons] = [`${name}/${downstream}`, addonsOf(downstream)];
    if (addons.length === 0) continue;
    try {
      const kubeconfig = await readCredentials(kubectl, downstream, "kubeconfig");
      await read(place, LiveCluster.at(kubeconfig, { signal }).kubectl, { downstream, addons });
      unfinished ??= await readUnfinishedDeliveries(kubectl);
      for (const { name: addon } of addons.filter((each) => !problems.has(each.name))) {
        const reason = unfinished(downstream, addon);
        if (reason) problems.set(addon, `add-on ${addon} has not reached cluster ${place}: ${line(reason)}`);
      }
    } catch (error) {
      for (const addon of addons)
        problems.set(addon.name, `cluster ${place} is not available: ${line(messageOf(error))}`);
    }
  }
}

/**
 * Returns the add-ons to check in a downstream cluster. Their workloads are optional, because the cluster's labels may
 * not select the add-on.
 */
export function downstreamAddons(deployed: Deployed, cluster: string, names: readonly string[]): ExpectedAddon[] {
  const stored = storedCharts(deployed);
  return [...new Set(names)].flatMap((name) => {
    const [version, entry] = [stored({ addon: name, cluster }), entryOf(name)];
    if (!version) return [];
    const namespace = entry?.namespace.name;
    const optional = workloadNames(entry?.workloads?.({}) ?? [], namespace);
    return {
      name,
      namespace,
      delivery: "downstream",
      chart: { name: entry?.chart?.name, version },
      objects: [],
      optional,
    };
  });
}

/**
 * Returns the downstream clusters that a stack creates itself or through Git. The latter have no resources in the state.
 * Clusters that are left to tenants are omitted, because they may not exist.
 */
function downstreamNames({ downstream, outputs }: Deployed): Set<string> {
  const listed = (valueAt(outputs?.(), ["downstream", "clusters"]) ?? []) as string[];
  const isOfTenant = (name: string): boolean => valueAt(outputs?.(), ["tenantClusters", name]) !== undefined;
  return new Set([...(downstream?.keys() ?? []), ...listed.filter((name) => !isOfTenant(name))]);
}
