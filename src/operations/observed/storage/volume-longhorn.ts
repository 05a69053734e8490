/**
 * Observes the replicas of Longhorn, in any namespace.
 * Source: github.com/longhorn/longhorn-manager, v1.12.1: k8s/pkg/apis/longhorn/v1beta2 (node.go, replica.go, volume.go),
 * controller/volume_controller.go (`isSafeAsLastReplica`), controller/node_controller.go (`shouldEvictReplica`).
 */
import { posix } from "node:path";
import { cli } from "../../../config/command-name.ts";
import { type Kubectl, listObjects, listType } from "../../clients/kubectl.ts";
import type { WorkloadObject } from "../../clients/objects.ts";
import {
  type Conditions,
  type Copy,
  type Harm,
  type Holding,
  isReady,
  lastResort,
  onlyCopy,
  type Spread,
  type StorageNode,
  type UsedVolume,
  type VolumeCopies,
} from "./volume-types.ts";

export const longhornDriver = "driver.longhorn.io";

export interface LonghornNode {
  metadata: { name: string; namespace: string };
  spec?: { evictionRequested?: boolean; allowScheduling?: boolean };
  status?: { diskStatus?: Record<string, LonghornDisk> | null };
}

export interface LonghornVolume {
  metadata: { name: string };
  spec?: { numberOfReplicas?: number };
  /** The robustness of a detached volume is `unknown`. */
  status?: { robustness?: string; currentNodeID?: string; kubernetesStatus?: { namespace?: string; pvcName?: string } };
}

interface LonghornDisk extends Conditions {
  diskUUID?: string;
  diskType?: "filesystem" | "block";
}

export interface Replica {
  metadata: { namespace: string; deletionTimestamp?: string };
  spec: {
    volumeName: string;
    nodeID?: string;
    diskID?: string;
    diskPath?: string;
    dataDirectoryName?: string;
    dataEngine?: string;
    active?: boolean;
    healthyAt?: string;
    failedAt?: string;
    lastHealthyAt?: string;
    lastFailedAt?: string;
  };
}

/**
 * Returns the nodes with replicas of each Longhorn volume.
 * @param handles volume handles of all PersistentVolumes, including those that are being deleted
 */
export async function readLonghorn(
  kubectl: Kubectl,
  volumes: UsedVolume[],
  nodes: StorageNode[],
  handles: ReadonlySet<string>,
): Promise<VolumeCopies> {
  const replicas = await listType<Replica>(kubectl, "replicas.longhorn.io");
  if (replicas.length === 0) return { holdings: [], unlocated: volumes };
  const [ownNodes, ownVolumes, daemons] = await Promise.all([
    listType<LonghornNode>(kubectl, "nodes.longhorn.io"),
    listType<LonghornVolume>(kubectl, "volumes.longhorn.io"),
    listObjects<WorkloadObject>(kubectl, "daemonsets", `--namespace=${replicas[0]?.metadata.namespace}`),
  ]);
  const disks = readableDisks(ownNodes, nodes);
  const spreads = spreadsOf(ownVolumes, ownNodes, daemons);
  const present = replicas.filter(({ metadata }) => !metadata.deletionTimestamp);
  const byVolume = Map.groupBy(present, ({ spec }) => spec.volumeName);
  const labels = new Map(volumes.map(({ handle, label }) => [handle, label]));
  const holdings = [...byVolume].flatMap(([name, own]): Holding | [] => {
    // A volume that was created or restored in Longhorn itself has no PersistentVolume yet.
    const label =
      labels.get(name) ?? (handles.has(name) ? undefined : `${name} (no claim; delete it in Longhorn instead)`);
    if (label === undefined) return [];
    const copies = copiesOf(own, disks);
    const harmOf = (lost: Copy[]): Harm | undefined =>
      copies.some((copy) => copy.isUsable && !lost.includes(copy))
        ? undefined
        : { ...onlyCopy, hint: hintFor(lost, own[0]?.metadata.namespace ?? "") };
    const spread = spreads.get(name);
    // Two replicas on one node show that the anti-affinity is soft, so no number of nodes is required.
    const usable = copies.flatMap(({ node, isUsable }) => (isUsable ? node : []));
    if (spread && new Set(usable).size < usable.length) spread.least = 0;
    return { driver: longhornDriver, volumes: [label], copies, harmOf, spread };
  });
  return { holdings, unlocated: volumes.filter(({ handle }) => !byVolume.has(handle)) };
}

function spreadsOf(volumes: LonghornVolume[], found: LonghornNode[], daemons: WorkloadObject[]): Map<string, Spread> {
  const manager = daemons.find(({ metadata }) => metadata.name === "longhorn-manager");
  const common = {
    storage: "Longhorn",
    unit: "replicas",
    lowering: "`numberOfReplicas` of these volumes",
    tolerations: manager?.spec?.template?.spec?.tolerations ?? [],
    nodes: found.flatMap(({ metadata, spec, status }) =>
      spec?.allowScheduling !== false && Object.keys(status?.diskStatus ?? {}).length > 0 ? metadata.name : [],
    ),
  };
  return new Map(
    volumes.map(({ metadata: { name }, spec, status }) => {
      // A volume in use needs two replicas, because Longhorn blocks the drain of the node with the last one.
      const least = status?.robustness === "healthy" || status?.robustness === "degraded" ? 2 : 0;
      return [name, { ...common, subject: name, wanted: spec?.numberOfReplicas ?? 1, least }];
    }),
  );
}

/**
 * Returns the UUIDs of the disks that work. The replicas can't show that: those of a detached volume stay healthy after
 * their disk is lost.
 */
function readableDisks(found: LonghornNode[], nodes: StorageNode[]): Set<string> {
  const ready = new Set(nodes.flatMap((node) => (node.isReady ? node.name : [])));
  const disks = found.flatMap(({ metadata, status }) =>
    ready.has(metadata.name) ? Object.values(status?.diskStatus ?? {}) : [],
  );
  return new Set(disks.flatMap((disk) => (isReady(disk) && disk.diskUUID) || []));
}

function copiesOf(replicas: Replica[], disks: ReadonlySet<string>): Copy[] {
  // Replicas only become healthy at the first attachment. Before that, the volume is empty, and any replica will do.
  const isEmpty = replicas.every(({ spec }) => !spec.healthyAt && !spec.lastHealthyAt && !spec.failedAt);
  return replicas.flatMap(({ spec }) => {
    const { nodeID: node, diskID = "", diskPath: path, dataDirectoryName: name, dataEngine } = spec;
    if (!node) return [];
    const isDevice = dataEngine === "v2";
    const copy = { node, path, isDevice, isUsable: disks.has(diskID) && (isEmpty || isComplete(spec)) };
    const isInDoubt = !copy.isUsable && !isEmpty && !isDevice;
    return isInDoubt && path && name ? { ...copy, folder: posix.join(path, "replicas", name) } : copy;
  });
}

function isComplete({ active, healthyAt, failedAt, lastHealthyAt = "", lastFailedAt }: Replica["spec"]): boolean {
  return Boolean(active && healthyAt && !failedAt && (!lastFailedAt || lastHealthyAt > lastFailedAt));
}

function hintFor(lost: Copy[], namespace: string): string {
  const nodes = [...new Set(lost.flatMap(({ node, isUsable }) => (isUsable ? node : [])))].sort();
  if (nodes.length === 0) {
    return "Longhorn has no healthy replica, so start the nodes with their replicas, or salvage a failed one in Longhorn; only delete these claims if you can do without their data";
  }
  const patch = JSON.stringify({ spec: { allowScheduling: false, evictionRequested: true } });
  const commands = nodes.map(
    (node) =>
      `\`${cli("kubectl")} patch nodes.longhorn.io ${node} --namespace ${namespace} --type merge --patch '${patch}'\``,
  );
  return `move the replicas to another node of Longhorn with ${commands.join(" and ")}, and wait until they have moved; ${lastResort}`;
}
