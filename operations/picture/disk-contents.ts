/**
 * Reads and describes the disks of a machine.
 * Source: github.com/siderolabs/talos, v1.14.1: internal/app/machined/pkg/controllers/block (discovery.go, devices.go).
 */
import { printable } from "../../config/printable.ts";
import type { Disk, NodeAddress, Talosctl } from "../clients/talosctl.ts";
import { isWritable, selectedDisks } from "./install-disk.ts";

export interface SeenDisk extends Disk {
  /** Labels or formats. Undefined if Talos has not read the disk. */
  contents: string[] | undefined;
  hasTalos: boolean;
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
    const hasTalos = own.some(({ label, index }) => label === "META" && index);
    return { ...disk, contents: own.length > 0 ? [...new Set(names)] : undefined, hasTalos };
  });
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
  const lines = disks.filter(isWritable).map((disk) => {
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
