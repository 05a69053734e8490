/** Disks as Talos reports them. Source: github.com/siderolabs/talos, pkg/machinery/resources/block/disk.go. */

import type { InstallDisk } from "../../operations/clients/cluster-nodes.ts";
import type { Disk } from "../../operations/clients/talosctl.ts";
import { bytesIn, selects } from "../../operations/picture/install-disk.ts";
import type { MachineHardware } from "./interface.ts";
import type { Machine } from "./state.ts";

type LabDisk = MachineHardware["disks"][number];

const gibibyte = 1024 ** 3;

export function specOf({ name, sizeGiB, busPath, properties }: LabDisk): Disk {
  const transport = name.startsWith("nvme") ? "nvme" : "sata";
  return { dev_path: `/dev/${name}`, size: sizeGiB * gibibyte, bus_path: busPath, transport, ...properties };
}

/** Returns the name of the disk that has Talos. */
export function systemDiskOf({ installed, systemDisk, hardware }: Machine): string | undefined {
  return installed && (systemDisk ?? hardware.disks.find(({ isData }) => !isData)?.name);
}

/** Returns a disk that `installDisk` selects. A pattern matches its own text. */
export function diskFor(wanted: InstallDisk): LabDisk {
  const usual = { name: "nvme0n1", sizeGiB: 960 };
  if (typeof wanted === "string") return { ...usual, name: wanted.replace(/^\/dev\//, "") };
  const { model, serial, wwid, busPath, type, size = "0" } = wanted;
  const kind = { transport: type === "sd" ? "mmc" : "nvme", rotational: type === "hdd" };
  const properties = { model, serial, wwid, bus_path: busPath, ...kind };
  const sizes = [usual.sizeGiB, ...[0, -1, 1].map((more) => bytesIn(size) / gibibyte + more)];
  return (
    sizes.map((sizeGiB) => ({ ...usual, sizeGiB, properties })).find((disk) => selects(wanted, specOf(disk))) ?? usual
  );
}
