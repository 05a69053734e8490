/** Disks as Talos reports them. Source: github.com/siderolabs/talos, pkg/machinery/resources/block/disk.go. */

import type { InstallDisk } from "../../operations/clients/cluster-nodes.ts";
import type { Disk } from "../../operations/clients/talos-resources.ts";
import { bytesIn, selects } from "../../operations/observed/install-disk.ts";
import type { LabDisk, Partition } from "./interface.ts";
import type { Machine } from "./state.ts";

const gibibyte = 1024 ** 3;

/** File systems that udev recognizes, but not Talos. Source: github.com/siderolabs/go-blockdevice, blkid/internal/chain. */
const unknownToTalos = ["ntfs", "exfat", "f2fs"];

export function specOf({ name, sizeGiB, busPath, properties }: LabDisk): Disk {
  const transport = name.startsWith("nvme") ? "nvme" : "sata";
  // udev names a SCSI disk of a VM after its drive in QEMU, whose number is the LUN.
  const [, lun] = /\/virtio\d+\/host.*:(\d+)$/.exec(busPath ?? "") ?? [];
  const byPath = `/dev/disk/by-path/pci-0000:01:01.0-scsi-0:0:0:${lun}`;
  const links = lun ? { symlinks: [`/dev/disk/by-id/scsi-0QEMU_QEMU_HARDDISK_drive-scsi${lun}`, byPath] } : {};
  return { dev_path: `/dev/${name}`, size: sizeGiB * gibibyte, bus_path: busPath, transport, ...links, ...properties };
}

/**
 * Returns the disks with an active volume group. An installed Talos also activates them in maintenance mode.
 * Source: v1.14.1, controllers/storage/lvm_activation.go (`preconditions`).
 */
export function activeGroups({ installed, hardware }: Machine): LabDisk[] {
  return installed ? hardware.disks.filter(({ volumeGroup }) => volumeGroup) : [];
}

/** Returns the disks and logical volumes by their IDs. */
export function diskSpecs(machine: Machine): Record<string, Disk> {
  const logical = activeGroups(machine).map(({ name, sizeGiB, volumeGroup = "" }, index) => {
    const symlinks = [`/dev/disk/by-id/dm-name-${volumeGroup.replaceAll("-", "--")}-data`];
    return [
      `dm-${index}`,
      { dev_path: `/dev/dm-${index}`, size: sizeGiB * gibibyte, symlinks, secondary_disks: [name] },
    ];
  });
  const physical = machine.hardware.disks.map((disk, index) => {
    const spec = specOf(disk);
    const hasLink = [...unknownToTalos, "xfs", "ext4"].includes(contentsOf(machine, disk).format);
    const symlinks = [...(spec.symlinks ?? []), `/dev/disk/by-uuid/5EED-000${index}`];
    return [disk.name, hasLink ? { ...spec, symlinks } : spec];
  });
  return Object.fromEntries([...physical, ...logical]);
}

/** Returns the name of the disk that has Talos. */
export function systemDiskOf({ installed, systemDisk, hardware }: Machine): string | undefined {
  const first = hardware.disks.find(({ isData }) => !isData);
  // The disks of a VM can get other names.
  return installed && (first?.busPath ? first.name : (systemDisk ?? first?.name));
}

/** Returns a disk that `installDisk` selects. A pattern matches its own text. */
export function diskFor(wanted: InstallDisk): LabDisk {
  const usual = { name: "nvme0n1", sizeGiB: 960 };
  if (typeof wanted === "string" && wanted.startsWith("/dev/disk/"))
    return { ...usual, properties: { symlinks: [wanted] } };
  if (typeof wanted === "string")
    return { ...usual, name: wanted.replace(/^\/dev\//, ""), properties: { serial: "LAB1" } };
  const { model, serial, wwid, busPath, type, size = "0" } = wanted;
  const kind = { transport: type === "sd" ? "mmc" : "nvme", rotational: type === "hdd" };
  const properties = { model, serial, wwid, bus_path: busPath, ...kind };
  const sizes = [usual.sizeGiB, ...[0, -1, 1].map((more) => bytesIn(size) / gibibyte + more)];
  return (
    sizes.map((sizeGiB) => ({ ...usual, sizeGiB, properties })).find((disk) => selects(wanted, specOf(disk))) ?? usual
  );
}

export function keyOf({ busPath, name }: LabDisk): string {
  return busPath ?? name;
}

/** Of the partitions with which Talos boots, the lab only lists META. */
export function contentsOf(
  machine: Machine,
  disk: LabDisk,
): { format: string; label?: string; partitions: Partition[] } {
  const { name, sizeGiB, isData, busPath, contents } = disk;
  const created = machine.partitions?.[keyOf(disk)] ?? [];
  const table = (format: string, label: string, size: number, ...more: Partition[]) => ({
    format: "gpt",
    partitions: [{ format, label, sizeGiB: size }, ...more],
  });
  if (name === systemDiskOf(machine)) return table("talosmeta", "META", 1 / 1024, ...created);
  if (isData && !busPath && !contents) return table("xfs", "u-data", sizeGiB);
  const partitions = [...(contents?.partitions ?? []), ...created];
  return { format: partitions.length > 0 ? "gpt" : "", ...contents, partitions };
}

/** Exchanges the names of two disks of bare metal, as a boot can. Their contents stay. */
export function swapNames(machine: Machine, first: LabDisk, second: LabDisk): void {
  const system = machine.hardware.disks.find(({ name }) => name === systemDiskOf(machine));
  const tables = machine.hardware.disks.map((disk) => [disk, machine.partitions?.[keyOf(disk)]] as const);
  [first.name, second.name] = [second.name, first.name];
  machine.systemDisk = system?.name;
  machine.partitions = Object.fromEntries(tables.flatMap(([disk, table]) => (table ? [[keyOf(disk), table]] : [])));
}

/** Returns whether the disk had any contents. */
export function erase(machine: Machine, disk: LabDisk): boolean {
  const { format } = contentsOf(machine, disk);
  delete disk.contents;
  delete disk.volumeGroup;
  delete machine.partitions?.[keyOf(disk)];
  if (!disk.busPath) delete disk.isData;
  return format !== "";
}

/** Returns the disks and partitions that the kernel knows, by their names. */
export function blockDevices(machine: Machine): Record<string, object> {
  return Object.fromEntries(
    machine.hardware.disks.flatMap((disk): [string, object][] => [
      [disk.name, { type: "disk" }],
      ...contentsOf(machine, disk).partitions.map((_, index): [string, object] => [
        partitionName(disk, index),
        { type: "partition", parent: disk.name },
      ]),
    ]),
  );
}

/** Talos only reads GPT, so a disk with a DOS table looks empty. Source: v1.14.1, controllers/block/discovery.go. */
export function discoveredVolumes(machine: Machine): Record<string, object> {
  return Object.fromEntries(
    machine.hardware.disks.flatMap((disk): [string, object][] => {
      const { format, label, partitions } = contentsOf(machine, disk);
      const { dev_path, size } = specOf(disk);
      const nested = partitions.map((each, index): [string, object] => [
        partitionName(disk, index),
        {
          dev_path: `/dev/${partitionName(disk, index)}`,
          parent_dev_path: dev_path,
          size: each.format === "talosmeta" ? 2 ** 20 : Math.round(each.sizeGiB * gibibyte),
          name: each.format,
          partition_label: each.label,
          partition_index: index + 1,
        },
      ]);
      const name = ["dos", ...unknownToTalos].includes(format) ? "" : format;
      return [
        [disk.name, { dev_path, size, name, label: name ? label : undefined }],
        ...(format === "gpt" ? nested : []),
      ];
    }),
  );
}

function partitionName({ name }: LabDisk, index: number): string {
  return `${name}${/\d$/.test(name) ? "p" : ""}${index + 1}`;
}
