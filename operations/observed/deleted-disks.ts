/**
 * Finds the disks that a VM's deletion would take with it although they are not its attached disks. Proxmox VE deletes
 * all volumes with the VM's ID. Pure functions.
 * Source: github.com/proxmox/qemu-server, 9.2.6: src/PVE/QemuServer.pm (`destroy_vm`).
 */
import { unusedVolumes } from "../../machines/proxmox/vms/disk-ownership.ts";
import type { ConfiguredGuest } from "../../machines/proxmox/vms/guest-configs.ts";
import { optionsIn } from "../../machines/proxmox/vms/manual-settings.ts";
import { isPodVolume } from "../../machines/proxmox/vms/vm-changes.ts";
import type { VmConfig } from "../../machines/proxmox/vms/vm-control.ts";
import { isSameVm } from "../../machines/proxmox/vms/vm-inventory.ts";
import { describeGuest, type VmClaim } from "../../machines/proxmox/vms/vm-ownership.ts";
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
  const isDeleted = ({ volume }: { volume: string }): boolean => belongsTo(vmId, volume);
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

/** Returns a problem for each volume with a VM's ID that another guest has in its configuration. */
export function lentVolumeProblems(vm: VmClaim, guests: readonly ConfiguredGuest[]): string[] {
  const neighbors = guests.filter((guest) => guest.vmId !== vm.vmId && isSameVm(guest, { ...vm, vmId: guest.vmId }));
  return neighbors.flatMap((guest) =>
    Object.entries(guest.config ?? {}).flatMap(([key, setting]) => {
      const { file: volume = "" } = optionsIn(String(setting), "file");
      if (!/^(ide|sata|scsi|virtio|unused|mp)\d+$/.test(key) || !belongsTo(vm.vmId, volume) || isPodVolume(volume))
        return [];
      return `the deletion of ${vm.name} would delete ${volume}, which ${describeGuest(guest)} has as ${key}; in Proxmox VE, move that disk to another storage, which gives it the ID ${guest.vmId}`;
    }),
  );
}

/** The volume of a linked clone names its base first. */
function belongsTo(vmId: number, volume: string): boolean {
  return new RegExp(`[:/](vm|base)-${vmId}-[^/]*$`).test(volume);
}
