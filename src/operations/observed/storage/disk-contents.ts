/**
 * Reads and describes the disks of a machine.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/controllers/block (discovery.go, devices.go,
 * symlinks.go), and `TestSymlinks` in internal/integration/api/volumes.go.
 */
import { basename } from "node:path";
import { printable } from "../../../config/printable.ts";
import { hasKernelName } from "../../../model/disk-names.ts";
import type { Disk } from "../../clients/talos-resources.ts";
import type { NodeAddress, Talosctl, Volume } from "../../clients/talosctl.ts";
import { isWritable } from "../install-disk.ts";
import { stableInstallDisk } from "../stable-selectors.ts";

export interface SeenDisk extends Disk {
  /** Labels or formats. Undefined if Talos has not read the disk. */
  contents: string[] | undefined;
  /** The disk itself and its partitions, as Talos has read them. */
  volumes: Volume[];
  hasTalos: boolean;
  /** Whether an ISO image was written to it. */
  isBootMedium: boolean;
  /** Whether Talos treats it as empty, although it has partitions or a file system. */
  looksEmpty: boolean;
  /** RAID arrays that use it. Talos 1.14 also assembles them in maintenance mode. */
  arrays: Disk[];
  /** Active LVM volume groups on it. An installed Talos also activates them in maintenance mode. @default none */
  volumeGroups?: string[];
}

/** Display names for the formats whose labels are IDs, or don't show what the disk contains. */
const formatNames: Record<string, string> = {
  "lvm2-pv": "LVM",
  zfs: "ZFS",
  bluestore: "Ceph",
  linux_raid_member: "RAID",
};

const unknownFileSystem = "an unknown file system";

export async function readDisks(at: NodeAddress, talosctl: Talosctl): Promise<SeenDisk[]> {
  const [disks, volumes] = await Promise.all([talosctl.disks(at), talosctl.volumes(at)]);
  const partitioned = await talosctl.partitionedDisks(at);
  return disks.map((disk) => {
    const own = volumes.filter((volume) => volume.disk === disk.dev_path);
    const names = own.flatMap(({ format, label, index }) =>
      format === "gpt" && !index ? [] : formatNames[format] || label || format || (index ? "unknown partition" : []),
    );
    if (names.length === 0 && partitioned.includes(disk.dev_path)) names.push("unknown partitions");
    if (names.length === 0 && hasFileSystemLink(disk)) names.push(unknownFileSystem);
    const arrays = disks.filter(
      ({ dev_path, secondary_disks }) =>
        dev_path.startsWith("/dev/md") && secondary_disks?.includes(basename(disk.dev_path)),
    );
    if (arrays.length > 0) names.push("RAID");
    return {
      ...disk,
      contents: own.length > 0 ? [...new Set(names)] : undefined,
      volumes: own,
      hasTalos: own.some(isMeta),
      isBootMedium: own.some(({ format, size }) => format === "iso9660" && size === disk.size),
      looksEmpty:
        (partitioned.includes(disk.dev_path) || hasFileSystemLink(disk)) &&
        own.some(({ format, size, index }) => !format && !index && size === disk.size),
      arrays,
      ...(own.some(({ format }) => format === "lvm2-pv") && { volumeGroups: volumeGroupsOn(disk, disks) }),
    };
  });
}

/** udev recognizes more formats than Talos, such as NTFS, exFAT and F2FS, and links to a disk by their UUID and label. */
function hasFileSystemLink({ symlinks = [] }: Disk): boolean {
  return symlinks.some((link) => /^\/dev\/disk\/by-(uuid|label)\//.test(link));
}

/**
 * Returns whether Talos has recognized nothing on a disk. A format that only udev reports is ignored, because udev can
 * notice one before Talos does, such as the LUKS of a new Ceph OSD.
 */
export function hasNothingKnown({ contents = [] }: SeenDisk): boolean {
  return contents.every((name) => name === unknownFileSystem);
}

/**
 * Returns the LVM volume groups on a disk, from device mapper names: `<group>-<volume>`, with inner hyphens doubled.
 */
function volumeGroupsOn({ dev_path }: Disk, disks: readonly Disk[]): string[] {
  const groups = disks
    .filter((each) => each.dev_path.startsWith("/dev/dm-") && each.secondary_disks?.includes(basename(dev_path)))
    .map(({ symlinks = [] }) => {
      const [, group] = /(?:\/dm-name-|\/dev\/mapper\/)((?:[\w.+]|--)+)-[\w.+]/.exec(symlinks.join(" ")) ?? [];
      return group?.replaceAll("--", "-") ?? "<group>";
    });
  return [...new Set(groups)];
}

/**
 * Returns whether a volume is the META partition, without which Talos doesn't count as installed (see its `metaMatch`).
 */
function isMeta({ label, format, size, index }: Volume): boolean {
  return Boolean(index) && label === "META" && ["", "talosmeta"].includes(format) && size === 2 ** 20;
}

/**
 * Returns the commands that wipe a disk. They remove RAID arrays and LVM volume groups first, because Talos refuses to
 * wipe their members. A Ceph disk is zeroed, because the usual wipe leaves the copies of Ceph's label at 1, 10, 100 and
 * 1,000 GiB, by which Rook still recognizes the disk.
 * @param command turns arguments into a `talosctl` command line
 */
export function wipeHint(
  { dev_path, transport, arrays, volumeGroups = [], volumes }: SeenDisk,
  command: (args: string) => string,
): string {
  const wipe = `wipe disk ${basename(dev_path)}`;
  const hasCeph = volumes.some(({ format }) => format === "bluestore");
  const steps = [
    ...volumeGroups.map(
      (group) =>
        `\`${command(`wipe vg ${group}`)}\`, which destroys that volume group on all its disks (before Talos 1.14, erase the disk in another system instead)`,
    ),
    ...arrays.map(
      (array) =>
        `\`${command(`wipe md ${array.dev_path}`)}\`, which destroys the RAID on ${array.secondary_disks?.join(", ")}`,
    ),
    hasCeph ? `\`${command(`${wipe} --method ZEROES`)}\`, which can take hours,` : `\`${command(wipe)}\``,
  ];
  const stick = transport === "usb" ? "it is not the boot stick and " : "";
  return `if ${stick}you do not need its data, run ${steps.join(", then ")} before the machine reboots`;
}

/**
 * Returns whether a setting may select the wrong disk, because it uses a kernel name such as `/dev/sda`, which can
 * change. Hints then suggest a stable selector instead of a wipe. False if the disk has no stable selector.
 */
export function mayBeSwapped(setting: unknown, disk: SeenDisk, disks: readonly SeenDisk[]): boolean {
  const hasOthers = disks.some((each) => each !== disk && isWritable(each) && !each.isBootMedium);
  return hasKernelName(setting) && hasOthers && stableInstallDisk(disk, disks) !== undefined;
}

/** Returns a text such as `/dev/sda (Samsung 870, 500 GB, sata, empty)`. */
export function describeDisk({ dev_path, model, size, transport, contents, hasTalos }: SeenDisk): string {
  const capacity = size < 1e12 ? `${Math.round(size / 1e9)} GB` : `${(size / 1e12).toFixed(1)} TB`;
  const found = contents?.length ? `contains ${hasTalos ? "Talos" : contents.join(", ")}` : "empty";
  const parts = [model, capacity, transport, contents ? found : "unreadable"];
  return printable(`${dev_path} (${parts.filter(Boolean).join(", ")})`);
}

/** Returns a line for each disk, with an `installDisk` that selects no other one. */
export function listDisks(disks: readonly SeenDisk[]): string {
  const candidates = disks.filter((disk) => isWritable(disk) && !disk.isBootMedium);
  const lines = candidates.map((disk) => {
    const selector = stableInstallDisk(disk, disks) ?? disk.dev_path;
    return `\n  installDisk: ${selector} # ${describeDisk(disk)}`;
  });
  return lines.join("") || " none";
}
