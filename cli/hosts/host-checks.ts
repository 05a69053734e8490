/** Applies the table of conditions to the commands that act on several clusters. */

import type { VmControl } from "../../machines/proxmox/vms/vm-control.ts";
import { inventoryFor, placedNodes } from "../../operations/hosts/hosted-cluster.ts";
import { requireCurrent } from "../conditions/checkout.ts";
import { requireAllowed } from "../conditions/condition-reader.ts";
import { requireLastDeployed } from "../context/last-deployment.ts";
import type { FoundCluster } from "./hosted-clusters.ts";

/**
 * Checks the clusters with a running or migrated node on a host. A maintenance of the same host continues.
 * @throws RefusedError with the commands that lead out
 */
export async function requireMaintainable(
  action: "maintain" | "update-hosts",
  host: string,
  clusters: readonly FoundCluster[],
  vms: VmControl,
): Promise<void> {
  const inventory = await inventoryFor(clusters, vms);
  for (const cluster of clusters) {
    const placed = placedNodes(cluster, inventory).filter(({ vm }) => vm.host === host);
    // A VM can only have the mark of one maintenance.
    if (placed.every(({ vm }) => vm.status === "stopped" && (vm.maintainedHost ?? host) === host)) continue;
    const others = (await cluster.conditions()).filter((condition) => condition.host !== host);
    const nodes = placed.map(({ node }) => node.name);
    requireAllowed(action, others, nodes);
    await requireCurrent(cluster.clusterState?.stack);
    await requireLastDeployed(cluster.clusterState?.stack);
  }
}
