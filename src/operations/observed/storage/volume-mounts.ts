/**
 * Observes which disk has each user volume of a node. A volume stays on its disk when its selector changes.
 * The phase `ready` comes before the mount and survives its failure, so only a MountStatus shows that a volume is mounted.
 * Source: github.com/siderolabs/talos, v1.11.5 to v1.14.1: pkg/machinery/resources/block/volume_status.go,
 * internal/app/machined/pkg/controllers/block (internal/volumes/locate.go, mount.go, user_disk_config.go).
 */
import { posix } from "node:path";
import { optionalDetail } from "../../../model/observation.ts";
import { documentsOf } from "../../../talos/config/configuration-diff.ts";
import { listAt } from "../../../talos/config/patches/stack-patches.ts";
import { parseResources, type TalosResource } from "../../clients/talos-resources.ts";
import type { NodeAddress, Talosctl, Volume } from "../../clients/talosctl.ts";

/** The kind of disk (system or data) behind each mounted folder. */
export type Mounts = Record<string, "system" | "data">;

type Client = Pick<Talosctl, "call">;

const quick = { timeoutSeconds: 10 };

type VolumeStatus = TalosResource<"volumestatus">;

/**
 * Returns the folders of encrypted user volumes that have a key with `lockToState`, which is lost with the STATE
 * partition. A second key in the configuration doesn't make a volume safe, because Talos only adds it at the next boot.
 * Source: internal/pkg/encryption (`syncKeys`, keys/salted.go).
 */
export function lockedFolders(configuration: string): string[] {
  return documentsOf(configuration).flatMap(({ kind, name, encryption }) =>
    kind === "UserVolumeConfig" && listAt(encryption, "keys").some((key) => key.lockToState) ? `/var/mnt/${name}` : [],
  );
}

/** Returns which disk each mounted user volume is on. @throws Error if the node does not answer */
export async function readMounts(node: NodeAddress, talosctl: Client): Promise<Mounts> {
  const volumes = await readMountedStatuses(node, talosctl);
  const system = volumes.find(({ metadata }) => metadata.id === "STATE")?.spec.parentLocation;
  if (!system) throw new Error(`${node.name} reports no system disk`);
  const mounts: Mounts = {};
  for (const { spec, folder, isMounted } of volumes) {
    const disk = spec.parentLocation ?? spec.location ?? system;
    if (folder && isMounted) mounts[folder] = disk === system ? "system" : "data";
  }
  return mounts;
}

export interface UserVolume {
  name: string;
  /** `ready`, `failed`, `missing`, `waiting`, ... as in Talos, but `unmounted` for a ready volume without a mount. */
  phase: string;
  /** In the words of Talos. @default none */
  error?: string;
}

/** @throws Error if the node does not answer */
export async function readUserVolumes(node: NodeAddress, talosctl: Client): Promise<UserVolume[]> {
  const volumes = (await readMountedStatuses(node, talosctl)).flatMap(({ metadata, spec, isMounted }) => {
    const name = nameOf(metadata.id);
    const phase = spec.phase === "ready" && !isMounted ? "unmounted" : (spec.phase ?? "waiting");
    return name ? { name, phase, error: spec.errorMessage } : [];
  });
  if (!volumes.some(({ phase }) => phase === "unmounted")) return volumes;
  const error = await readMountError(node, talosctl);
  return volumes.map((each) => (each.phase === "unmounted" ? { ...each, error } : each));
}

/**
 * Finds the folders whose files may be on a volume that is not mounted, and maps each to that volume's mount point.
 * @throws Error if the node does not answer
 */
export async function readUnmounted(
  node: NodeAddress,
  folders: readonly string[],
  talosctl: Pick<Talosctl, "call" | "volumes">,
): Promise<Map<string, string>> {
  const statuses = await readMountedStatuses(node, talosctl);
  const points = new Map(statuses.flatMap(({ folder, isMounted }) => (folder ? [[folder, isMounted]] : [])));
  const isIn = (point: string, folder: string): boolean => `${folder}/`.startsWith(`${point}/`);
  const undeclared = folders.flatMap((folder) => {
    const [point] = /^\/var\/mnt\/[^/]+/.exec(folder) ?? [];
    return point && ![...points.keys()].some((each) => isIn(each, folder)) ? point : [];
  });
  // A file system that no configured volume uses can belong to a removed volume of any name. If there is one, every
  // undeclared folder counts as unmounted.
  const isUnused = ({ format, label, disk }: Volume): boolean =>
    /^(xfs|ext|btrfs|luks)/.test(format) &&
    label !== "BOOT" &&
    !statuses.some(({ metadata, spec }) => metadata.id === label || spec.location === disk);
  if (undeclared.length > 0 && (await talosctl.volumes(node)).some(isUnused))
    for (const point of undeclared) points.set(point, false);
  return new Map(
    folders.flatMap((folder) => {
      const [point] = [...points].find(([each, isMounted]) => !isMounted && isIn(each, folder)) ?? [];
      return point ? [[folder, point]] : [];
    }),
  );
}

/** Returns the IDs of the configured volumes on each disk, by its path. @throws Error if the node does not answer */
export async function readVolumesByDisk(node: NodeAddress, talosctl: Client): Promise<Map<string, string[]>> {
  const byDisk = Map.groupBy(await readStatuses(node, talosctl), ({ spec }) => spec.parentLocation || spec.location);
  return new Map([...byDisk].flatMap(([disk, all]) => (disk ? [[disk, all.map(({ metadata }) => metadata.id)]] : [])));
}

/** Returns the mount points of the user's volumes that Talos has located. @throws Error if the node does not answer */
export async function readVolumeFolders(node: NodeAddress, talosctl: Client): Promise<string[]> {
  return (await readStatuses(node, talosctl)).flatMap((each) => (each.spec.phase === "ready" && folderOf(each)) || []);
}

/**
 * Returns Talos' errors by the ID of the volume, except for user volumes, which the health check already reports.
 * @throws Error if the node does not answer
 */
export async function readOtherFailures(node: NodeAddress, talosctl: Client): Promise<Map<string, string>> {
  const failed = (await readStatuses(node, talosctl)).filter(
    ({ metadata, spec }) => spec.phase === "failed" && !nameOf(metadata.id),
  );
  return new Map(failed.map(({ metadata, spec }) => [metadata.id, spec.errorMessage || "no reason given"]));
}

async function readStatuses(node: NodeAddress, talosctl: Client): Promise<VolumeStatus[]> {
  return parseResources<"volumestatus">(
    (await talosctl.call(node, ["get", "volumestatus", "-o", "json"], quick)).stdout,
  );
}

/** Adds the folder of each volume that the user has defined, and whether it is mounted there. */
async function readMountedStatuses(
  node: NodeAddress,
  talosctl: Client,
): Promise<(VolumeStatus & { folder?: string; isMounted: boolean })[]> {
  const volumes = (await readStatuses(node, talosctl)).map((each) => ({ ...each, folder: folderOf(each) }));
  const mounts = volumes.some(({ folder, spec }) => folder && spec.phase === "ready")
    ? parseResources<"mountstatus">((await talosctl.call(node, ["get", "mountstatus", "-o", "json"], quick)).stdout)
    : [];
  const mounted = new Set(mounts.map(({ metadata }) => metadata.id));
  return volumes.map((each) => ({ ...each, isMounted: each.spec.phase === "ready" && mounted.has(each.metadata.id) }));
}

/**
 * Returns the last error of Talos' mount controller. It can name another volume: one failure stops the later mounts.
 */
async function readMountError(node: NodeAddress, talosctl: Client): Promise<string | undefined> {
  const { stdout = "" } = (await optionalDetail(talosctl.call(node, ["logs", "controller-runtime"], quick))) ?? {};
  const errors = stdout.matchAll(/controller failed .*"block\.MountController".*"error": ?"((?:[^"\\]|\\.)*)"/g);
  return [...errors].at(-1)?.[1]?.replaceAll('\\"', '"');
}

function folderOf({ metadata: { id }, spec }: VolumeStatus): string | undefined {
  // External volumes have the prefix `x-`.
  const name = nameOf(id) ?? /^x-(.+)/.exec(id)?.[1];
  if (name) return `/var/mnt/${name}`;
  // The volumes of `machine.disks` are named after their device.
  const target = id.startsWith("/dev/") && spec.mountSpec?.targetPath;
  return target ? posix.resolve("/var", target) : undefined;
}

/** Returns the name in the ID of a user volume (`u-`) or an existing volume (`e-`); undefined for other IDs. */
function nameOf(id: string): string | undefined {
  return /^[ue]-(.+)/.exec(id)?.[1];
}
