/**
 * Compares the OSDs of Ceph with the selected disks. Without its discovery daemon, Rook only searches for disks when its
 * operator starts, when the CephCluster changes, and when it first sees a node. It never removes or encrypts an OSD on a disk.
 * Source: github.com/rook/rook, v1.20.6: pkg/operator/ceph/cluster (watcher.go, predicate.go, osd/create.go, osd/spec.go),
 * pkg/daemon/ceph/osd/daemon.go (`getAvailableDevices`).
 */
import { needsRealCluster } from "../config/command-name.ts";
import { hasKernelName, namesCanChange } from "../model/disk-names.ts";
import type { CephCluster } from "../operations/clients/custom-objects.ts";
import type { NodeObject, WorkloadObject } from "../operations/clients/objects.ts";
import { stablePath } from "../operations/observed/stable-selectors.ts";
import type { SeenDisk } from "../operations/observed/storage/disk-contents.ts";
import { cephTolerations } from "../operations/observed/storage/volume-ceph.ts";
import type { AddonView, ClusterView, Finding } from "./addon.ts";

interface Selection {
  config?: Record<string, string> | null;
  useAllDevices?: boolean;
  deviceFilter?: string;
  devicePathFilter?: string;
  devices?: { name?: string }[];
}

type Cluster = CephCluster & {
  spec?: {
    storage?: Selection & {
      useAllNodes?: boolean;
      storageClassDeviceSets?: object[];
      nodes?: (Selection & { name: string })[];
    };
    placement?: Record<string, { nodeAffinity?: object } | null>;
  };
  status?: { phase?: string };
};

const hostname = "kubernetes.io/hostname";

/** Reports, for each node, selected disks without an OSD, and OSDs that no longer match the settings. */
export async function cephDiskCheck(view: ClusterView, { namespace }: AddonView): Promise<Finding[]> {
  const [[cluster], osds] = await Promise.all([
    view.list<Cluster>("cephclusters.ceph.rook.io", { namespace }),
    view.list<WorkloadObject>("deployments", { namespace, selector: "app=rook-ceph-osd" }),
  ]);
  const { storage, cleanupPolicy } = cluster?.spec ?? {};
  // Orrery's settings never use these three selectors. If one is set, the user's chart values select the disks, and the
  // check is skipped.
  const isOwn = storage && !storage.useAllDevices && !storage.deviceFilter && !storage.storageClassDeviceSets;
  if (!cluster || !isOwn || cleanupPolicy?.confirmation) return [];
  const isSearching = cluster.status?.phase === "Progressing";
  const search = (): string =>
    isSearching
      ? "wait until Rook has finished its current work"
      : `run \`${view.kubectl} --namespace ${namespace} rollout restart deployment rook-ceph-operator\`, so that Rook searches for disks; if one stays unused, it can have labels of an earlier Ceph cluster, which survive a plain wipe: docs/volumes.md#add-a-disk-to-ceph`;
  const inspect = (): string =>
    isSearching
      ? search()
      : `run \`${needsRealCluster(`${view.kubectl} --namespace ${namespace} logs --selector app=rook-ceph-osd-prepare --prefix --tail=-1`)}\` to see which disk Rook skips; erase it only if you no longer need its data: docs/volumes.md#erase-a-ceph-disk`;
  const found = view.nodes.map(async (node): Promise<Finding[]> => {
    const { name, labels } = node.metadata;
    const host = labels?.[hostname] ?? name;
    const count = osds.filter(({ spec }) => spec.template.spec.nodeSelector?.[hostname] === host).length;
    const selection = selectionFor(cluster, host);
    // Skip a cordoned node: Rook creates no OSD there, which is how users stop Rook from reusing a purged disk.
    if (node.spec?.unschedulable || (count === 0 && !(selection && acceptsOsds(cluster, node)))) return [];
    const all = await view.disks(name);
    const selected = all.filter((disk) => selection && isSelected(selection, disk));
    const perDisk = Number(selection?.config?.osdsPerDevice ?? storage.config?.osdsPerDevice) || 1;
    const seen = {
      count,
      all,
      selected,
      perDisk,
      isSearching,
      isListed: selection !== undefined,
      isEncrypted: storage.config?.encryptedDevice === "true",
    };
    const byName = selection !== undefined && usesKernelNames(selection);
    const findings = [
      ...missingOsds(seen, search, inspect),
      ...outdatedOsds(seen, byName),
      ...(byName ? unstableNames(seen) : []),
    ];
    return findings.map((each) => ({ ...each, node: name }));
  });
  return (await Promise.all(found)).flat();
}

/** The disks of a node, and the number of its OSDs. */
interface NodeDisks {
  count: number;
  all: SeenDisk[];
  selected: SeenDisk[];
  /** Number of OSDs that a new disk gets. */
  perDisk: number;
  isSearching: boolean;
  /** Whether the cluster's settings include the node. */
  isListed: boolean;
  isEncrypted: boolean;
}

/**
 * Reports selected disks without an OSD. It compares counts, because Talos can still list a disk as empty after Ceph
 * has taken it.
 */
function missingOsds(
  { count, selected, perDisk, isSearching }: NodeDisks,
  search: () => string,
  inspect: () => string,
): Finding[] {
  const empty = selected.filter(({ contents }) => contents?.length === 0).length;
  const raw = selected.filter((disk) => hasFormat(disk, "bluestore")).length;
  // OSDs that are encrypted or share a disk are logical volumes.
  const logical = selected.filter((disk) => hasFormat(disk, "lvm2-pv")).length;
  const total = empty + raw + logical;
  const reason = `Ceph has ${count || "no"} ${count > 1 ? "OSDs" : "OSD"} for ${total} selected ${total > 1 ? "disks" : "disk"}`;
  if (empty > 0 && count < empty + raw + logical * perDisk) return [{ kind: "unused-disk", reason, next: search }];
  // On a node with OSDs, an LVM physical volume can be an OSD's metadata device, so it only counts as a skipped disk on
  // a node without OSDs.
  if (count < raw || (count === 0 && logical > 0)) {
    const skipped = `${reason}, and Rook skips disks that have data of another Ceph cluster or of LVM`;
    return [{ kind: "unused-disk", reason: skipped, next: inspect }];
  }
  if (perDisk === 1 || count === 0 || count >= total * perDisk || (isSearching && raw === 0)) return [];
  const next = (): string => "restore the value, or empty, purge and erase one disk at a time: docs/volumes.md#ceph";
  return [{ kind: "osd", reason: `${reason}, because \`osdsPerDevice: ${perDisk}\` only applies to new disks`, next }];
}

function usesKernelNames({ devices = [], devicePathFilter }: Selection): boolean {
  if (devices.length === 0) return hasKernelName(devicePathFilter);
  return devices.some(({ name = "" }) => hasKernelName(name.includes("/") ? name : `/dev/${name}`));
}

/**
 * Reports disks that are selected by kernel names, such as `sdb`. An OSD finds its disk by ID, so swapped names only
 * affect which disks Rook uses next.
 */
function unstableNames({ count, all, selected }: NodeDisks): Finding[] {
  const used = all.filter((disk) => isLocal(disk) && (hasFormat(disk, "bluestore") || hasFormat(disk, "lvm2-pv")));
  const disks = count > 0 && used.length > 0 ? used : selected;
  const paths = disks.flatMap((disk) => stablePath(disk)?.concat(` (now ${disk.dev_path})`) ?? []);
  const next = paths.length > 0 ? `select the right ones of ${paths.join(", ")}` : "use links in /dev/disk/by-id";
  return [{ kind: "disk-name", reason: `Ceph selects its disks by name, and ${namesCanChange}`, next: () => next }];
}

/**
 * Reports OSDs on deselected disks, and OSDs that should be encrypted but are not. Only the disk's format shows that,
 * because Rook labels every OSD as encrypted once the cluster's setting is on.
 * @param byName whether disks are selected by names such as `sdb`. Two swapped names would look like a deselected disk,
 * so none is reported
 */
function outdatedOsds({ count, all, selected, perDisk, isListed, isEncrypted }: NodeDisks, byName: boolean): Finding[] {
  const plain = all.filter((disk) => isLocal(disk) && hasFormat(disk, "bluestore"));
  const finding = (disks: SeenDisk[], what: string, step: string): Finding[] => {
    const reason = `the OSD on ${disks.map(({ dev_path }) => dev_path).join(", ")} ${what}`;
    return count > 0 && disks.length > 0 ? [{ kind: "osd", reason, next: () => `${step}: docs/volumes.md#ceph` }] : [];
  };
  const kept = plain.filter((disk) => selected.includes(disk));
  const logical = isEncrypted || perDisk > 1 ? all.filter((disk) => isLocal(disk) && hasFormat(disk, "lvm2-pv")) : [];
  const dropped = [...plain, ...logical].filter((disk) => !selected.includes(disk));
  // A purged OSD leaves its label on the disk, so a deselected disk is only reported if the node has more OSDs than its
  // selected disks explain.
  const hasSurplus = !byName && count > kept.length + (selected.length - kept.length) * perDisk;
  // Talos can still list the deselected disk as empty, in which case only the number of OSDs reveals it.
  const hasEmpty = all.some((disk) => isLocal(disk) && disk.contents?.length === 0 && !selected.includes(disk));
  const isUnseen = hasSurplus && dropped.length === 0 && hasEmpty && (selected.length > 0 || !isListed);
  const unseen = {
    kind: "osd",
    reason: "an OSD still runs on a disk that `disks` no longer selects",
    next: () => "empty and purge it: docs/volumes.md#ceph",
  };
  return [
    ...(isUnseen ? [unseen] : []),
    ...finding(hasSurplus ? dropped : [], "still runs, although `disks` no longer selects it", "empty and purge it"),
    ...finding(isEncrypted ? kept : [], "is not encrypted", "empty, purge and erase one OSD at a time"),
  ];
}

function hasFormat({ volumes }: SeenDisk, wanted: string): boolean {
  return volumes.some(({ format }) => format === wanted);
}

/**
 * Returns whether Ceph could use a disk. Talos also lists its system disk, mapped volumes, loop devices and logical
 * volumes, which are left out.
 */
function isLocal({ readonly, cdrom, hasTalos, dev_path }: SeenDisk): boolean {
  return !readonly && !cdrom && !hasTalos && !/^\/dev\/(rbd|nbd|loop|dm-)/.test(dev_path);
}

function selectionFor({ spec }: Cluster, host: string): Selection | undefined {
  const storage = spec?.storage;
  if (storage?.useAllNodes) return storage;
  const own = storage?.nodes?.find(({ name }) => name === host);
  return own && { ...storage, ...own };
}

/**
 * Returns whether Rook can place an OSD on a node. Node affinities are not evaluated: if one is set, this returns
 * false, so only nodes that already have an OSD are checked.
 */
function acceptsOsds({ spec }: Cluster, node: NodeObject): boolean {
  if (spec?.placement?.all?.nodeAffinity || spec?.placement?.osd?.nodeAffinity) return false;
  const tolerations = cephTolerations(spec);
  return (node.spec?.taints ?? []).every(
    (taint) => taint.effect === "PreferNoSchedule" || tolerations.some(({ key }) => !key || key === taint.key),
  );
}

function isSelected(selection: Selection, disk: SeenDisk): boolean {
  return isLocal(disk) && [disk.dev_path, ...(disk.symlinks ?? [])].some((path) => hasPath(selection, path));
}

/** Returns whether `storage` of a CephCluster selects a device of a node. */
export function selectsDevice(storage: unknown, host: string, path: string): boolean {
  const selection = selectionFor({ spec: { storage } } as Cluster, host);
  return selection !== undefined && (selection.useAllDevices === true || hasPath(selection, path));
}

function hasPath({ devicePathFilter, deviceFilter, devices = [] }: Selection, path: string): boolean {
  const short = path.replace(/^\/dev\/(?=[^/]+$)/, "");
  if (devices.length > 0) return devices.some(({ name }) => name === path || name === short);
  if (deviceFilter) return short !== path && Boolean(expressionOf(deviceFilter)?.test(short));
  return Boolean(devicePathFilter && expressionOf(devicePathFilter)?.test(path));
}

/**
 * Compiles a device filter; undefined if JavaScript cannot parse it. Rook uses Go's syntax, in which a leading `(?i)`
 * ignores case.
 */
function expressionOf(filter: string): RegExp | undefined {
  try {
    return new RegExp(filter.replace(/^\(\?i\)/, "").replaceAll("(?P<", "(?<"), filter.startsWith("(?i)") ? "i" : "");
  } catch {
    return undefined;
  }
}
