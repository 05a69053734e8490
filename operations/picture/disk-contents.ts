/**
 * Reads and describes the disks of a machine.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/controllers/block (discovery.go, devices.go).
 */
import { basename } from "node:path";
import { printable } from "../../config/printable.ts";
import type { Disk, NodeAddress, Talosctl, Volume } from "../clients/talosctl.ts";
import { isWritable, selectedDisks } from "./install-disk.ts";

export interface SeenDisk extends Disk {
  /** Labels or formats. Undefined if Talos has not read the disk. */
  contents: string[] | undefined;
  hasTalos: boolean;
  /** Whether an ISO image was written to it. */
  isBootMedium: boolean;
  /** Whether it has partitions, but no table that Talos reads. */
  looksEmpty: boolean;
  /** RAID arrays that use it. Talos 1.14 also assembles them in maintenance mode. */
  arrays: Disk[];
}

export async function readDisks(at: NodeAddress, talosctl: Talosctl): Promise<SeenDisk[]> {
  const [disks, volumes] = await Promise.all([talosctl.disks(at), talosctl.volumes(at)]);
  const partitioned = await talosctl.partitionedDisks(at);
  return disks.map((disk) => {
    const own = volumes.filter((volume) => volume.disk === disk.dev_path);
    const names = own.flatMap(({ format, label, index }) =>
      format === "gpt" && !index ? [] : label || format || (index ? "unknown partition" : []),
    );
    if (names.length === 0 && partitioned.includes(disk.dev_path)) names.push("unknown partitions");
    const arrays = disks.filter(
      ({ dev_path, secondary_disks }) =>
        dev_path.startsWith("/dev/md") && secondary_disks?.includes(basename(disk.dev_path)),
    );
    if (arrays.length > 0) names.push("RAID");
    return {
      ...disk,
      contents: own.length > 0 ? [...new Set(names)] : undefined,
      hasTalos: own.some(isMeta),
      isBootMedium: own.some(({ format, size }) => format === "iso9660" && size === disk.size),
      looksEmpty:
        partitioned.includes(disk.dev_path) &&
        own.some(({ format, size, index }) => !format && !index && size === disk.size),
      arrays,
    };
  });
}

/** Talos only counts as installed with such a partition: see `metaMatch` in its source. */
function isMeta({ label, format, size, index }: Volume): boolean {
  return Boolean(index) && label === "META" && ["", "talosmeta"].includes(format) && size === 2 ** 20;
}

/** Talos refuses to wipe a member of an assembled RAID. @param command returns a line for `talosctl` */
export function wipeHint({ dev_path, transport, arrays }: SeenDisk, command: (args: string) => string): string {
  const steps = [
    ...arrays.map(
      (array) =>
        `\`${command(`wipe md ${array.dev_path}`)}\`, which destroys the RAID on ${array.secondary_disks?.join(", ")}`,
    ),
    `\`${command(`wipe disk ${basename(dev_path)}`)}\``,
  ];
  const stick = transport === "usb" ? "it is not the boot stick and " : "";
  return `if ${stick}you do not need its data, run ${steps.join(", then ")} before the machine reboots`;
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
    const { serial, wwid, model, bus_path: busPath } = disk;
    const [key, value] =
      Object.entries({ serial, wwid, model, busPath }).find(
        ([name, text]) => text && selectedDisks({ [name]: text }, disks).length === 1,
      ) ?? [];
    const selector = key ? `{ ${key}: ${printable(JSON.stringify(value))} }` : disk.dev_path;
    return `\n  installDisk: ${selector} # ${describeDisk(disk)}`;
  });
  return lines.join("") || " none";
}
