/**
 * Deletes the volume of a removed data disk. Pulumi's provider only detaches it, and Proxmox VE keeps it as an unused
 * disk.
 * Source: github.com/proxmox/qemu-server, src/PVE/QemuServer.pm (`vmconfig_delete_or_detach_drive`).
 */

import { messageOf } from "../../../model/message.ts";
import type { ProxmoxApi } from "../../../proxmox/api.ts";
import { attachedDisks, unusedVolumes } from "../../../proxmox/vms/attached-disks.ts";
import { removedDisks } from "../../../proxmox/vms/disk-order.ts";
import { isOwnDisk } from "../../../proxmox/vms/disk-ownership.ts";
import { pathOf, type VmAddress, type VmConfig } from "../../../proxmox/vms/vm-control.ts";
import type { VmUpdate } from "./vm-update.ts";

/**
 * Returns the IDs of the volumes to delete after an update detaches them. A volume is only deleted if the user has
 * listed its disk in `allowDataLoss`, because a Pulumi transform can detach other disks too. It must also be the node's
 * own: after an interrupted removal, the state still has the disk, but another volume may be at that interface.
 * @param isGivenUp returns whether `allowDataLoss` names the disk at an interface
 */
export function detachedVolumes(
  { old, next, config, isImported, record }: VmUpdate,
  isGivenUp: (disk: string) => boolean,
): string[] {
  if (isImported || !config.isKnown) return [];
  const attached = attachedDisks(config.value);
  return removedDisks(old, next).flatMap(({ interface: name }) => {
    const disk = attached.find((each) => each.interface === name);
    return disk && isGivenUp(name) && isOwnDisk(disk, record.disks) ? disk.volume : [];
  });
}

/** Deletes the volumes that have become unused disks of the VM. Returns a warning for each volume that is left. */
export async function deleteDetached(
  api: Pick<ProxmoxApi, "call" | "run">,
  vm: VmAddress,
  volumes: readonly string[],
): Promise<string[]> {
  const path = `${pathOf(vm)}/config`;
  const warnings: string[] = [];
  for (const volume of volumes) {
    try {
      const config = await api.call<VmConfig>("GET", path);
      const key = unusedVolumes(config).find((each) => each.volume === volume)?.key;
      if (!key) throw new Error("it is not an unused disk of the VM");
      await api.run("POST", path, { delete: key });
    } catch (error) {
      warnings.push(
        `cannot delete the volume ${volume} of a removed disk: ${messageOf(error)}; remove it from VM ${vm.vmId} in Proxmox VE (Hardware > Unused Disk > Remove)`,
      );
    }
  }
  return warnings;
}
