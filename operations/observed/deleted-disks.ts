/**
 * Finds the disks that a VM's deletion would take with it although they are not its attached disks. Proxmox VE deletes
 * all volumes with the VM's ID. Pure functions.
 * Source: github.com/proxmox/qemu-server, 9.2.6: src/PVE/QemuServer.pm (`destroy_vm`).
 */
import { unusedVolumes } from "../../machines/proxmox/vms/disk-ownership.ts";
import type { VmConfig } from "../../machines/proxmox/vms/vm-control.ts";
import type { Deployed } from "../../model/facts.ts";
import { foreignDisks } from "./vm-devices.ts";
import { ownDisksOf } from "./vm-records.ts";

export interface DeletedDisk {
  message: string;
  /** False for a disk that only causes a warning, such as the source of a move to another storage. */
  isRefused: boolean;
}

const reassign = "give it to another VM (Disk Action > Reassign Owner)";

/** @param cause `removal` of one node keeps the node's detached disks too, and a `deletion` only those of others */
export function disksDeletedWith(
  { name, vmId, config }: { name: string; vmId: number; config: VmConfig },
  deployed: Deployed,
  cause: "removal" | "deletion",
): DeletedDisk[] {
  const record = deployed.vmRecords?.vms[name];
  const own = ownDisksOf(deployed, name);
  const isDeleted = ({ volume }: { volume: string }): boolean =>
    new RegExp(`[:/](vm|base)-${vmId}-[^/]*$`).test(volume);
  const subject = `the ${cause} of ${name}`;
  const attached = foreignDisks(config, own)
    .filter(isDeleted)
    .map(({ interface: key, volume, sizeGiB }) => {
      const former = own.find((disk) => disk.interface === key && disk.volume === volume);
      const origin = former ? `which had ${former.sizeGiB} GiB, and can be another disk` : "which was attached by hand";
      return `${subject} would delete ${key} (${volume}, ${sizeGiB} GiB), ${origin}; detach it in Proxmox VE, then remove it or ${reassign}`;
    });
  const unused = unusedVolumes(config)
    .filter(isDeleted)
    .map(({ key, volume }): DeletedDisk => {
      const former = own.find((disk) => disk.volume === volume);
      const isSpare = !record?.disks || record.spareVolumes?.includes(volume);
      if (isSpare || (former && cause === "deletion")) {
        const message = `${subject} also deletes the detached disk ${key} (${volume}); to keep it, first ${reassign}`;
        return { message, isRefused: false };
      }
      const origin = former
        ? `which was its disk ${former.interface} and still has its data`
        : "which was added by hand";
      const message = `${subject} would delete the detached disk ${key} (${volume}), ${origin}; remove it in Proxmox VE, or ${reassign}`;
      return { message, isRefused: true };
    });
  return [...attached.map((message) => ({ message, isRefused: true })), ...unused];
}
