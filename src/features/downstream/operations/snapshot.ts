/** Snapshots of etcd around a change of downstream machines: of their cluster before it, and of its parent after it. */

import type { RunningCluster } from "../../../operations/clients/cluster-description.ts";
import { controlPlanesOf, queryControlPlanes } from "../../../operations/clients/cluster-nodes.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { identityOf } from "../../../operations/snapshots/identity.ts";
import { type SnapshotOptions, saveSnapshot } from "../../../operations/snapshots/snapshot.ts";

export type SnapshotPlace = Omit<SnapshotOptions, "password">;

/** Returns the location of the snapshot. */
export async function snapshotOf(cluster: RunningCluster, place: SnapshotPlace): Promise<string> {
  const tools = await new LiveCluster(cluster).connect();
  return queryControlPlanes(controlPlanesOf(cluster.nodes), (node) => {
    const password = async () => identityOf(await tools.talosctl.machineConfiguration(node)).password;
    return saveSnapshot(node, `${cluster.name}-machines`, tools, { ...place, password });
  });
}
