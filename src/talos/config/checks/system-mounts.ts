/**
 * Reports mounts in patches that hide a system folder of Talos. Talos accepts any mount point for `machine.disks`, and
 * moves no data.
 * Source: github.com/siderolabs/talos, v1.14.0-rc.1: internal/app/machined/pkg/controllers/block (user_disk_config.go,
 * and the system volumes in internal/volumes/volumeconfig), pkg/machinery/constants, and the mounts of the kubelet in
 * internal/app/machined/pkg/system/services/kubelet.go.
 */
import { posix } from "node:path";
import type { Problem } from "../../../config/problems.ts";
import type { NodePlan } from "../../../model/facts.ts";
import { isDeletion, isWritten, listAt, type PlacedPatch, type Plain } from "../patches/stack-patches.ts";
import type { Check } from "./subject.ts";

type Role = NodePlan["role"];

const etcdFolder = "/var/lib/etcd";

/** Folders with their content, and the volume that moves each one to another disk from Talos 1.14 on. */
const systemFolders: readonly [folder: string, content: string, volume?: string][] = [
  [etcdFolder, "the data of etcd", "ETCD"],
  ["/var/lib/kubelet", "the kubelet's keys and the volumes of pods", "KUBELET"],
  ["/var/lib/containerd", "images and containers", "CRI"],
  ...["audit", "containers", "pods"].map((name): [string, string, string] => [`/var/log/${name}`, "logs", "LOG"]),
  ...["/var/lib/cni", "/var/run", "/var/system", "/system", "/run", "/etc", "/usr", "/opt/cni"].map(
    (folder): [string, string] => [folder, "files of Talos"],
  ),
];

/**
 * Folders that `extraMounts` must not replace, because the kubelet must see the same content as the container runtime.
 * Mounts below them are common, and allowed.
 */
const foldersOfKubelet: readonly string[] = ["/var/lib/kubelet", "/var/lib/containerd"];

interface SystemMount {
  /** Key in the document. */
  key: string;
  point: string;
  /** Device or folder. */
  source: unknown;
  folder: string;
  message: string;
  hint: string;
}

function isWithin(path: string, folder: string): boolean {
  return !posix.relative(posix.resolve("/", folder), posix.resolve("/", path)).startsWith("..");
}

function systemMountsIn(document: Plain, role: Role): SystemMount[] {
  const folders = systemFolders.filter(([folder]) => role === "controlplane" || folder !== etcdFolder);
  const mount = (key: string, point: unknown, source: unknown, covers: (point: string, folder: string) => boolean) => {
    const found = typeof point === "string" && point !== "" && folders.find(([folder]) => covers(point, folder));
    if (!found) return [];
    const [folder, content, volume] = found;
    const hint = volume
      ? `use a VolumeConfig named ${volume} on a new node with Talos 1.14 or later: docs/volumes.md#etcd-on-its-own-partition`
      : "use a folder below /var/mnt";
    return [{ key, point: String(point), source, folder, message: `hides ${content} in ${folder}`, hint }];
  };
  const ofDisks = listAt(document, "machine.disks").flatMap((disk, index) =>
    listAt(isDeletion(disk) ? {} : disk, "partitions").flatMap(({ mountpoint }, part) =>
      mount(
        `machine.disks[${index}].partitions[${part}].mountpoint`,
        mountpoint,
        disk.device,
        (point, folder) => isWithin(point, folder) || isWithin(folder, point),
      ),
    ),
  );
  const ofKubelet = listAt(document, "machine.kubelet.extraMounts").flatMap((entry, index) =>
    mount(`machine.kubelet.extraMounts[${index}].destination`, entry.destination, entry.source, (point, folder) => {
      const isSame = posix.resolve("/", String(entry.source)) === posix.resolve("/", point);
      return !isDeletion(entry) && !isSame && foldersOfKubelet.includes(folder) && isWithin(folder, point);
    }),
  );
  return [...ofDisks, ...ofKubelet];
}

/** Returns the mount of a configuration that has the data of etcd. */
export function etcdMountOf(main: Plain, role: Role): SystemMount | undefined {
  return systemMountsIn(main, role).find(({ folder }) => folder === etcdFolder);
}

/** Returns the mounts over system folders in the patches of a stack file. */
export function systemMountEntries(patches: readonly PlacedPatch[], role: Role): Problem[] {
  return patches.filter(isWritten).flatMap(({ path, content }) =>
    systemMountsIn(content, role).map(({ key, point, message, hint }) => ({
      path: `${path}.${key}`,
      value: point,
      message,
      hint,
    })),
  );
}

/** Only warns, because nodes might already have the mount. Skips a mount that a later patch deletes. */
export const systemMounts: Check = ({ patches, main, role }) => {
  const points: unknown[] = systemMountsIn(main, role).map(({ point }) => point);
  return systemMountEntries(patches, role).flatMap((each) =>
    points.includes(each.value) ? { ...each, isWarning: true } : [],
  );
};

/** Rejects a mount that a running node does not have, and the removal of the one with the data of etcd. */
export function systemMountProblem(running: Plain, next: Plain, role: Role): string | undefined {
  const [before, after] = [systemMountsIn(running, role), systemMountsIn(next, role)];
  // Mounts are compared by mount point only, because two paths can name the same device.
  const lacking = (others: SystemMount[]) => (mount: SystemMount) =>
    !others.some(({ point }) => isWithin(point, mount.point) && isWithin(mount.point, point));
  const added = after.find(lacking(before));
  if (added) return `a new mount at ${added.point} ${added.message}; remove it from the patch, or ${added.hint}`;
  const removed = before.filter(({ folder }) => folder === etcdFolder).find(lacking(after));
  return (
    removed &&
    `etcd would start without its data, which is on ${removed.source}; restore the mount at ${removed.point}, or remove it from one node at a time and replace that node`
  );
}
