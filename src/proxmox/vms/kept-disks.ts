/** Keeps a disk as it is after someone has moved or enlarged it in Proxmox VE. Pure functions. */
import type { DeployedNode, SmallVolumes, VmPlan } from "../../model/facts.ts";
import { at } from "./disk-ownership.ts";

/**
 * Returns the planned disks with the manual moves and resizes applied. The stack file still wins if it now names
 * another storage than before, or a smaller size than before.
 */
export function keptDisks(planned: VmPlan["disks"], { disks, formerDisks }: DeployedNode = {}): VmPlan["disks"] {
  return planned.map((disk) => {
    const [former, present] = [at(formerDisks, disk), at(disks, disk)];
    if (!former || !present) return disk;
    return {
      ...disk,
      storage: disk.storage === former.storage ? present.storage : disk.storage,
      sizeGiB: disk.sizeGiB >= former.sizeGiB ? Math.max(disk.sizeGiB, present.sizeGiB) : disk.sizeGiB,
    };
  });
}

/**
 * Returns the storages of the EFI disk, the TPM state and the cloud-init drive. They follow the planned system disk,
 * but stay where they are while that disk is on another storage than planned.
 */
export function smallVolumeStorages(planned: VmPlan["disks"], before: DeployedNode = {}): SmallVolumes {
  const storage = planned[0]?.storage;
  const kept = keptDisks(planned, before)[0]?.storage === storage ? undefined : before.smallVolumes;
  return {
    efiDisk: kept?.efiDisk || storage,
    tpmState: kept?.tpmState || storage,
    cloudInit: kept?.cloudInit || storage,
  };
}
