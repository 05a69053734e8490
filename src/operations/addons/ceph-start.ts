/**
 * Checks whether a new Ceph cluster can store data. Rook's chart only contains custom resources, so its release is ready
 * long before Ceph can store anything. Rook also reports the phase `Ready` for a cluster without any OSD.
 * Source: github.com/rook/rook, v1.19.10: pkg/operator/ceph/cluster (cluster.go, cephstatus.go, osd/labels.go).
 */
import { cli } from "../../config/command-name.ts";
import type { CephCluster } from "../clients/custom-objects.ts";
import { type Kubectl, listObjects } from "../clients/kubectl.ts";
import type { WorkloadObject } from "../clients/objects.ts";

/** Returns why Ceph has too few OSDs to accept a write; empty if it has enough. */
export async function cephShortage(kubectl: Kubectl, namespace: string): Promise<string[]> {
  const list = <T>(...words: [string, ...string[]]): Promise<T[]> =>
    listObjects<T>(kubectl, ...words, `--namespace=${namespace}`);
  const [cluster] = await list<CephCluster>("cephclusters.ceph.rook.io");
  if (!cluster) return [`the namespace ${namespace} has no CephCluster`];
  // Rook does not reconcile a cluster that is about to be deleted, and an external cluster has no OSDs here.
  if (cluster.spec?.external?.enable || cluster.spec?.cleanupPolicy?.confirmation) return [];
  const [osds, pools] = await Promise.all([
    list<WorkloadObject>("deployments", "--selector", "app=rook-ceph-osd"),
    list<{ spec?: { replicated?: { size?: number } } }>("cephblockpools.ceph.rook.io"),
  ]);
  const ready = osds.filter(({ status }) => status?.readyReplicas).length;
  // Ceph's default for the `min_size` of a pool.
  const needed = Math.max(1, ...pools.map(({ spec }) => Math.ceil((spec?.replicated?.size ?? 1) / 2)));
  if (ready >= needed) return [];
  const report = cluster.status?.message ? ` (Rook reports "${cluster.status.message}")` : "";
  return [
    `${ready} of its OSDs run, and its pools need ${needed}${report}; check that \`disks\` selects empty disks (the labels of an earlier Ceph cluster survive a plain wipe: docs/volumes.md#erase-a-ceph-disk), and that no pod is Pending: ${cli("kubectl")} get pods --namespace ${namespace}`,
  ];
}
