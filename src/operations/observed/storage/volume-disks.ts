/**
 * Finds old data that a new volume would overwrite, or that leaves it no room. Talos treats a disk with an MBR or an unknown
 * file system as empty. It refuses any other format, and only uses the free space of a GPT.
 * Source: github.com/siderolabs/talos, v1.14.1: controllers/block/internal/volumes/disk.go (`CheckDiskForProvisioning`).
 */
import { cli, needsRealCluster } from "../../../config/command-name.ts";
import { hasKernelName, namesCanChange } from "../../../model/disk-names.ts";
import { podVolumeWwn } from "../../../proxmox/pod-volumes.ts";
import { documentsOf } from "../../../talos/config/configuration-diff.ts";
import type { NodeAddress, Talosctl } from "../../clients/talosctl.ts";
import { isWritable } from "../install-disk.ts";
import { stableMatch } from "../stable-selectors.ts";
import { type WantedVolume, wantedVolumesIn } from "./desired-volumes.ts";
import { describeDisk, mayBeSwapped, readDisks, type SeenDisk, wipeHint } from "./disk-contents.ts";
import { selectorMatches } from "./disk-selector.ts";

const defaultMinBytes = 100 * 2 ** 20;

/**
 * Returns why the new or changed volumes in a running node's next configuration would endanger data on its disks.
 * @throws Error if the node does not answer
 */
export async function newVolumeProblem(
  node: NodeAddress,
  running: string,
  next: string,
  talosctl: Talosctl,
): Promise<string | undefined> {
  const before = wantedVolumesIn(documentsOf(running));
  const changed = [...wantedVolumesIn(documentsOf(next)).values()].filter(({ label, match, min }) => {
    const old = before.get(label);
    return !old || old.match !== match || min < old.min;
  });
  if (changed.length === 0) return undefined;
  const command = (args: string): string => `${cli("talosctl")} -n ${node.address} ${args}`;
  const disks = await readDisks(node, talosctl);
  return (
    otherDiskProblem(before, changed, disks) ??
    podVolumeProblem(changed, disks) ??
    overwriteProblem(changed, disks, command)
  );
}

/** Reports a pod's disk from proxmox-csi that Talos could use for a volume, because it has no file system (yet). */
export function podVolumeProblem(volumes: readonly WantedVolume[], disks: readonly SeenDisk[]): string | undefined {
  const ofPods = disks.filter(({ wwid }) => wwid?.startsWith(`naa.${podVolumeWwn()}`));
  for (const { name, label, match, min, hasNoPartition } of volumes) {
    if (exists(label, disks)) continue;
    const disk = ofPods.find(
      (each) => (hasNoPartition || freeBytes(each) > (min || 0)) && selectorMatches(match, each, false) !== false,
    );
    if (disk)
      return (
        `its volume ${name} can overwrite ${describeDisk(disk)}, which proxmox-csi has attached for a pod; drain the node, or ` +
        "select the data disk in `diskMatch`, as in `!system_disk && '/dev/disk/by-id/scsi-0QEMU_QEMU_HARDDISK_drive-scsi1' in disk.symlinks`"
      );
  }
  return undefined;
}

/**
 * Reports a new selector that would move a whole-disk volume away from its data. Talos finds such a volume by its
 * selector instead of its name.
 * Source: volumes/locate.go.
 */
export function otherDiskProblem(
  before: ReadonlyMap<string, WantedVolume>,
  volumes: readonly WantedVolume[],
  disks: readonly SeenDisk[],
): string | undefined {
  for (const { name, label, match, hasNoPartition } of volumes) {
    const old = before.get(label);
    if (!hasNoPartition || !old?.hasNoPartition) continue;
    // Only a single matching disk can have the data, because the volume fails if several match.
    const [disk, ...others] = disks.filter((each) => selectorMatches(old.match, each, false));
    // Allow replacing a kernel name with a selector for a disk that has files: after a swap of names, the data is no
    // longer on the disk with the old name.
    if (hasKernelName(old.match) && disks.some((each) => hasFiles(each) && selectorMatches(match, each, false)))
      continue;
    if (disk && hasFiles(disk) && others.length === 0 && selectorMatches(match, disk, false) === false)
      return (
        `its volume ${name} would leave its data on ${describeDisk(disk)} at the next boot; select that disk, or, ` +
        `if its data is not needed, first change the selector with \`${needsRealCluster(`${cli("talosctl")} edit machineconfig`)}\``
      );
  }
  return undefined;
}

/**
 * Reports a disk with data that a new volume can overwrite. Every disk that may match the selector counts, because
 * their order can change at a boot.
 * @param command returns a line for `talosctl`
 */
export function overwriteProblem(
  volumes: Iterable<WantedVolume>,
  disks: readonly SeenDisk[],
  command: (args: string) => string,
): string | undefined {
  for (const { name, label, match, min } of volumes) {
    if (exists(label, disks)) continue;
    const disk = disks.find(
      (each) =>
        each.looksEmpty && !each.readonly && each.size > (min || 0) && selectorMatches(match, each, false) !== false,
    );
    if (!disk) continue;
    const danger = `its volume ${name} can overwrite ${describeDisk(disk)}, which Talos treats as empty`;
    if (mayBeSwapped(match, disk, disks)) return `${danger}; ${stableMatchHint(disks)}`;
    const exclusion = stableMatch(disk, disks, true) ?? `disk.dev_path != '${disk.dev_path}'`;
    const how = selectorMatches(match, disk, false) ? "" : `, as in \`(<selector>) && ${exclusion}\``;
    return `${danger}; exclude that disk in \`diskMatch\`${how}, or disconnect it; ${wipeHint(disk, command)}`;
  }
  return undefined;
}

/**
 * Reports a volume that has no room, because old data fills its disks. This must run before the installation, after
 * which Talos activates old LVM volumes and no longer wipes their disk. A volume without any matching disk passes,
 * because the installed system can have further drivers.
 * @param system the disk that will have Talos
 */
export function usedDiskProblem(
  volumes: ReadonlyMap<string, WantedVolume>,
  disks: readonly SeenDisk[],
  system: SeenDisk,
  command: (args: string) => string,
): string | undefined {
  const { match: place, max, grows } = volumes.get("EPHEMERAL") ?? {};
  const isSystemFull = place === "system_disk" && grows && max === Number.POSITIVE_INFINITY;
  for (const { name, label, match, min, hasNoPartition } of volumes.values()) {
    if (hasNoPartition || exists(label, disks)) continue;
    if (!isSystemFull && selectorMatches(match, system, true)) continue;
    const needed = min || defaultMinBytes;
    const matching = disks.filter(
      (disk) =>
        disk !== system &&
        isWritable(disk) &&
        !disk.isBootMedium &&
        disk.size > needed &&
        selectorMatches(match, disk, false),
    );
    const [first] = matching;
    if (first && matching.every((disk) => freeBytes(disk) < needed))
      return (
        `its volume ${name} has no room on ${matching.map(describeDisk).join(" or ")}; ` +
        (mayBeSwapped(match, first, disks)
          ? stableMatchHint(disks)
          : `select another disk in \`diskMatch\`, or free ${first.dev_path}: ${wipeHint(first, command)}`)
      );
  }
  return undefined;
}

function stableMatchHint(disks: readonly SeenDisk[]): string {
  const lines = disks.flatMap((disk) => {
    const match = isWritable(disk) && !disk.isBootMedium && !disk.hasTalos && stableMatch(disk, disks);
    return match ? `\n  diskMatch: "!system_disk && ${match}" # ${describeDisk(disk)}` : [];
  });
  return `${namesCanChange}, so select one of the machine's disks:${lines.join("")}`;
}

function hasFiles({ volumes }: SeenDisk): boolean {
  return volumes.some(({ format, index }) => !index && /^(xfs|ext|btrfs|luks)/.test(format));
}

function exists(label: string, disks: readonly SeenDisk[]): boolean {
  return disks.some(({ volumes }) => volumes.some((volume) => volume.label === label));
}

/** Returns the free space of a disk. A new partition may get less, because that space can be in several parts. */
function freeBytes({ size, volumes }: SeenDisk): number {
  if (volumes.some(({ format, index }) => !index && format && format !== "gpt")) return 0;
  return volumes.reduce((free, volume) => free - (volume.index ? volume.size : 0), size);
}
