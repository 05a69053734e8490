/**
 * Observes the Ceph clusters of Rook, in any namespace. Kubernetes does not show which OSDs have a volume, so each OSD of
 * a pool counts for all its volumes.
 * Source: github.com/rook/rook, v1.19.10: pkg/operator/ceph/cluster (osd/labels.go, osd/spec.go, mon/spec.go, mon/mon.go,
 * mon/health.go), Documentation/Storage-Configuration/Advanced/ceph-osd-mgmt.md.
 */

import type { CephCluster } from "../../clients/custom-objects.ts";
import { type Kubectl, listObjects, listType } from "../../clients/kubectl.ts";
import type { Metadata, WorkloadObject } from "../../clients/objects.ts";
import { dataErrorCodes, isReportOld, newReportHint, uncheckedReason } from "./ceph-report.ts";
import type { Copy, Harm, Holding, Spread, StorageNode, Toleration, UsedVolume, VolumeCopies } from "./volume-types.ts";

interface PoolSpec {
  failureDomain?: string;
  deviceClass?: string;
  replicated?: { size?: number };
  erasureCoded?: { dataChunks?: number; codingChunks?: number };
}

/** A block pool, a file system or an object store. */
interface PoolOwner {
  kind: string;
  metadata: Metadata;
  spec?: PoolSpec & { name?: string; metadataPool?: PoolSpec; dataPool?: PoolSpec; dataPools?: PoolSpec[] };
}

interface Report {
  cluster: CephCluster;
  isOld: boolean;
  nodes: StorageNode[];
  /** Nodes that Rook can still be preparing OSDs on. */
  newNodes: string[];
}

type DaemonCopy = Copy & { labels: Record<string, string> };

const poolTypes: readonly string[] = ["cephblockpools", "cephfilesystems", "cephobjectstores"];
const guide = "docs/volumes.md#ceph";

/** Time in which a new node gets its OSDs. */
const preparationMs = 1_200_000;

/** Made-up driver name that stands for all CSI drivers of Rook. */
export const cephDriver = "ceph.rook.io";

/** Names for the kinds of data in Ceph, as values of {@link Spread.subject}. */
export const cephSubjects = { monitors: "the monitors' data", pool: (name: string): string => `the pool ${name}` };

export function cephTolerations(spec: CephCluster["spec"]): Toleration[] {
  return ["all", "mon", "osd"].flatMap((daemon) => spec?.placement?.[daemon]?.tolerations ?? []);
}

/** Rook puts the namespace of its operator before the names of the drivers. */
export function isCephDriver(driver: string): boolean {
  return /(^|\.)(rbd|cephfs|nfs)\.csi\.ceph\.com$/.test(driver);
}

/** Returns the nodes that hold the monitors and pools of each Ceph cluster, and the volumes that depend on them. */
export async function readCeph(kubectl: Kubectl, volumes: UsedVolume[], nodes: StorageNode[]): Promise<VolumeCopies> {
  const all = await listType<CephCluster>(kubectl, "cephclusters.ceph.rook.io");
  // Match by `clusterID`, which is the cluster's namespace, except for RADOS namespaces and subvolume groups. Without a
  // match, assume all clusters, unless the driver lacks Rook's prefix, and so can belong to a Ceph without Rook.
  const clustersOf = ({ driver, attributes }: UsedVolume): CephCluster[] => {
    const named = all.filter(({ metadata }) => metadata.namespace === attributes.clusterID);
    return named.length > 0 || /^\w+\.csi\./.test(driver) ? named : all;
  };
  const unlocated = volumes.filter((volume) => clustersOf(volume).length === 0);
  const holdings: Holding[] = [];
  for (const cluster of all.filter(({ spec }) => !spec?.external?.enable)) {
    const own = volumes.filter((volume) => clustersOf(volume).includes(cluster));
    if (cluster.metadata.deletionTimestamp && own.length === 0) continue;
    const list = <T>(type: string) => listObjects<T>(kubectl, type, `--namespace=${cluster.metadata.namespace}`);
    const [daemons, pools] = await Promise.all([
      list<WorkloadObject>("deployments"),
      Promise.all(poolTypes.map((type) => list<PoolOwner>(`${type}.ceph.rook.io`))),
    ]);
    const path = cluster.spec?.dataDirHostPath ?? "/var/lib/rook";
    const monitors = copiesOf(daemons, "rook-ceph-mon", nodes).map((copy) => ({ ...copy, path }));
    const osds = copiesOf(daemons, "rook-ceph-osd", nodes).map((copy) => ({ ...copy, isDevice: true }));
    if (monitors.length === 0 || osds.length === 0) unlocated.push(...own);
    // Without OSDs, a cluster has no data.
    if (osds.length === 0) continue;
    const nowMs = clusterTime(nodes);
    const newNodes = nodes.flatMap(({ name, createdAt = "" }) =>
      nowMs - Date.parse(createdAt) < preparationMs ? name : [],
    );
    const report = { cluster, isOld: isReportOld(cluster, nowMs), nodes, newNodes };
    holdings.push(quorumOf(cluster, monitors, own), ...poolsOf(report, pools.flat(), osds, own));
  }
  return { holdings, unlocated };
}

/**
 * Returns the time of the latest node heartbeat, because the user's clock can be wrong. A kubelet reports at least
 * every five minutes.
 */
function clusterTime(nodes: StorageNode[]): number {
  const times = nodes.flatMap(({ heartbeat }) => (heartbeat ? Date.parse(heartbeat) : []));
  return times.length > 0 ? Math.max(...times) : Date.now();
}

/**
 * Returns the nodes of Ceph's monitors or OSDs. A daemon without a node selector keeps its data in a PVC, which is
 * checked like any other volume.
 */
function copiesOf(daemons: WorkloadObject[], app: string, nodes: StorageNode[]): DaemonCopy[] {
  return daemons.flatMap(({ metadata: { labels = {} }, spec, status }) => {
    if (labels.app !== app || labels.mon_canary) return [];
    const [key = "", value = ""] = Object.entries(spec?.template?.spec?.nodeSelector ?? {})[0] ?? [];
    const node = nodes.find((each) => each.labels[key] === value);
    const isUsable = Boolean(status?.readyReplicas) && (value === "" || node?.isReady === true);
    return { node: node?.name ?? value, labels, isUsable };
  });
}

function quorumOf({ metadata, spec }: CephCluster, monitors: Copy[], volumes: UsedVolume[]): Holding {
  const harmOf = (lost: Copy[]): Harm | undefined => {
    const left = monitors.filter((copy) => copy.isUsable && !lost.includes(copy)).length;
    if (2 * left > monitors.length) return undefined;
    const hasQuorum = 2 * monitors.filter((copy) => copy.isUsable).length > monitors.length;
    const step =
      monitors.length < 3 ? "run three monitors first" : "take away one node at a time, while all other monitors run";
    return {
      what: `a monitor that the quorum of Ceph needs (${left} of ${monitors.length} would remain), for`,
      hint: `${hasQuorum ? step : "Ceph has no quorum now, so restore it first"}: ${guide}`,
    };
  };
  const { count = monitors.length, allowMultiplePerNode } = spec?.mon ?? {};
  const spread = { ...spreadOf(spec, cephSubjects.monitors, allowMultiplePerNode ? 1 : count), unit: "monitors" };
  return {
    ...usersOf(volumes, `the CephCluster ${metadata.namespace}/${metadata.name}`),
    copies: monitors,
    harmOf,
    spread: { ...spread, least: Math.min(spread.least, monitors.length) },
  };
}

function poolsOf(report: Report, owners: PoolOwner[], osds: DaemonCopy[], volumes: UsedVolume[]): Holding[] {
  const isIn = ({ attributes: { pool, dataPool, fsName } }: UsedVolume, { metadata, spec }: PoolOwner): boolean =>
    [pool, dataPool, fsName].includes(spec?.name ?? metadata.name);
  const holdingOf = (pool: PoolSpec, users: UsedVolume[], name: string, subject = ""): Holding => {
    const ofClass = osds.filter(({ labels }) => pool.deviceClass && labels["device-class"] === pool.deviceClass);
    const copies = ofClass.length > 0 ? ofClass : osds;
    const harmOf = (lost: Copy[]): Harm | undefined => poolHarm(report, pool, copies, lost);
    const spread = poolSpread(report, pool, copies, subject);
    return { ...usersOf(users, name), copies, harmOf, reportedBy: report.cluster, spread };
  };
  const holdings = owners.flatMap((owner) => {
    const { kind, metadata, spec = {} } = owner;
    const pools = [spec, spec.metadataPool ?? {}, spec.dataPool ?? {}, ...(spec.dataPools ?? [])];
    const users = volumes.filter((volume) => isIn(volume, owner));
    return pools
      .filter(({ replicated, erasureCoded }) => replicated?.size || erasureCoded?.dataChunks)
      .map((pool) =>
        holdingOf(pool, users, `the ${kind} ${metadata.namespace}/${metadata.name}`, cephSubjects.pool(metadata.name)),
      );
  });
  // Assume a single copy for the remaining volumes, whose pool can have been created in Ceph itself, without Rook.
  const covered = new Set(holdings.flatMap((holding) => holding.volumes));
  const others = volumes.filter(({ label }) => !covered.has(label));
  return others.length > 0 ? [...holdings, holdingOf({}, others, "")] : holdings;
}

/**
 * Returns the harm to a pool if it loses these OSDs. Each node counts as a failure domain even if the pool names a
 * larger one, because Rook ignores a later change of `failureDomain`.
 */
function poolHarm({ cluster, isOld }: Report, pool: PoolSpec, osds: Copy[], lost: Copy[]): Harm | undefined {
  const { failureDomain, replicated, erasureCoded } = pool;
  const count = (copies: Copy[]): number =>
    new Set(copies.map((copy) => (failureDomain === "osd" ? copy : copy.node || copy))).size;
  const missing = osds.filter((copy) => !copy.isUsable || lost.includes(copy));
  const left = osds.filter((copy) => !missing.includes(copy));
  const spare = erasureCoded?.codingChunks || (replicated?.size ?? 1) - 1;
  const what = "OSDs of Ceph that can have the last copy of data of";
  // Allow at most one missing copy, because Ceph blocks all reads and writes with two of three missing.
  if (count(missing) > Math.min(1, spare) || count(left) < (erasureCoded?.dataChunks || 1)) {
    const nodes = [...new Set(missing.flatMap(({ node }) => node || []))].sort().join(", ");
    return { what, hint: `move the data off the OSDs of ${nodes}, and purge them: ${guide}` };
  }
  if (isOld) return { what, hint: `${uncheckedReason(cluster)}, so ${newReportHint(cluster)}: ${guide}` };
  const { details = {} } = cluster.status?.ceph ?? {};
  // Ignore `PG_DEGRADED` if Ceph reports OSDs as down and the lost OSDs are unusable already. Ceph's report is needed,
  // because OSDs on a node that is not ready can still run.
  const areDown = "OSD_DOWN" in details && !lost.some((copy) => copy.isUsable);
  const codes = ["PG_AVAILABILITY", "OBJECT_UNFOUND", ...(areDown ? [] : ["PG_DEGRADED"])];
  const problem = dataErrorCodes(cluster)[0] ?? codes.find((code) => code in details);
  return problem
    ? { what, hint: `Ceph has ${problem}, so wait until it has recovered, or purge the OSDs that are lost: ${guide}` }
    : undefined;
}

function poolSpread({ cluster, nodes, newNodes }: Report, pool: PoolSpec, osds: Copy[], subject: string): Spread {
  const { failureDomain, replicated, erasureCoded } = pool;
  const size = (erasureCoded?.dataChunks ?? 0) + (erasureCoded?.codingChunks ?? 0) || (replicated?.size ?? 1);
  const byZone = failureDomain === "zone";
  const domains = new Set(osds.map(({ node }) => (byZone && nodes.find(({ name }) => name === node)?.zone) || node));
  // Ceph can use another failure domain than the pool names, so only require the full size if it reports degraded data.
  const isDegraded = "PG_DEGRADED" in (cluster.status?.ceph?.details ?? {});
  const wanted = failureDomain === "osd" ? 1 : isDegraded ? size : Math.min(size, domains.size);
  // OSDs in PVCs have an empty node name, and can run on any node.
  return { ...spreadOf(cluster.spec, subject, wanted), byZone, nodes: domains.has("") ? undefined : newNodes };
}

/** `least` equals `wanted`: Ceph stays degraded without all copies, and Rook then blocks the drains of other nodes. */
function spreadOf(spec: CephCluster["spec"], subject: string, wanted: number): Spread {
  return { storage: "Ceph", unit: "copies", subject, wanted, least: wanted, tolerations: cephTolerations(spec) };
}

/** @param name is listed instead of the volumes if there are none, as for an object store */
function usersOf(volumes: UsedVolume[], name: string): Pick<Holding, "driver" | "volumes"> {
  return { driver: cephDriver, volumes: volumes.length > 0 ? volumes.map(({ label }) => label) : [name] };
}
