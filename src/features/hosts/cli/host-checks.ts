/** Applies the table of conditions to the commands that act on several clusters. */

import { requireCurrent } from "../../../cli/conditions/checkout.ts";
import { requireAllowed } from "../../../cli/conditions/condition-reader.ts";
import { requireLastDeployed } from "../../../cli/context/last-deployment.ts";
import type { VmControl } from "../../../proxmox/vms/vm-control.ts";
import { inventoryFor, placedNodes } from "../operations/hosted-cluster.ts";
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
