/**
 * Decides whether a disk without a Talos volume can have Longhorn replicas. Replicas stay on an unmounted disk, and
 * Longhorn even reports them as healthy while their volume is detached.
 * Source: github.com/longhorn/longhorn-manager, v1.12.1: controller/monitor/disk_monitor.go,
 * controller/node_controller.go.
 */
import { type Kubectl, listType } from "../../clients/kubectl.ts";
import type { SeenDisk } from "./disk-contents.ts";
import type { LonghornNode, Replica } from "./volume-longhorn.ts";
import { isReady } from "./volume-types.ts";

export interface PlacedReplica {
  volume: string;
  /** A folder, or a device with the V2 data engine. */
  path: string;
  isDevice: boolean;
  /** Whether Longhorn found the replica's disk at that path when it last checked. */
  isFound: boolean;
}

/** Returns the replicas on a node, including failed ones, because Longhorn can salvage a volume from them. */
export async function readReplicasOn(kubectl: Kubectl, node: string): Promise<PlacedReplica[]> {
  const all = await listType<Replica>(kubectl, "replicas.longhorn.io");
  const replicas = all.filter(({ metadata, spec }) => spec.nodeID === node && !metadata.deletionTimestamp);
  if (replicas.length === 0) return [];
  const nodes = await listType<LonghornNode>(kubectl, "nodes.longhorn.io");
  const disks = Object.values(nodes.find(({ metadata }) => metadata.name === node)?.status?.diskStatus ?? {});
  return replicas.map(({ spec }) => ({
    volume: spec.volumeName,
    path: spec.diskPath ?? "",
    isDevice: spec.dataEngine === "v2",
    isFound: disks.some((disk) => disk.diskUUID === spec.diskID && isReady(disk)),
  }));
}

/**
 * Returns the replicas that can be on a disk.
 * @param folders where the node mounts its volumes, which are all on other disks
 */
export function possibleReplicas(
  disk: SeenDisk,
  replicas: readonly PlacedReplica[],
  folders: readonly string[],
): PlacedReplica[] {
  const devices = [disk.dev_path, ...(disk.symlinks ?? [])];
  return replicas.filter(({ path, isDevice, isFound }) => {
    if (isDevice) return !isFound || [path, path.replace(/(-part)?\d+$/, "")].some((each) => devices.includes(each));
    if (disk.contents?.length === 0) return false;
    // Also check the mounts, because a Longhorn disk stays `Ready` while longhorn-manager is down on its node.
    const isUnmounted = path.startsWith("/var/mnt/") && !folders.some((each) => `${path}/`.startsWith(`${each}/`));
    return !isFound || isUnmounted;
  });
}
