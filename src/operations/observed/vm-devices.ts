/**
 * Finds disks and NICs that were added to a VM by hand. When Pulumi's Proxmox VE provider changes one disk, it detaches
 * all disks that are not in its inputs, and takes over any disk at the interface of a new one. It does the same with
 * NICs.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/vm/vm.go (`vmUpdate`), disk/disk.go.
 */

import { additionalMacPrefix } from "../../model/addressing.ts";
import { type Observation, observe } from "../../model/observation.ts";
import type { RecordedDisk } from "../../model/vm-record.ts";
import type { ProxmoxApi } from "../../proxmox/api.ts";
import { type AttachedDisk, attachedDisks } from "../../proxmox/vms/attached-disks.ts";
import { isOwnDisk } from "../../proxmox/vms/disk-ownership.ts";
import { optionsIn } from "../../proxmox/vms/manual-settings.ts";
import { pathOf, type VmAddress, type VmConfig } from "../../proxmox/vms/vm-control.ts";
import { disksOf, type VmDisk, type VmValues } from "../../proxmox/vms/vm-volumes.ts";

/** Reads the configuration of a VM as the provider does: with its pending changes. */
export function observeConfig(api: Pick<ProxmoxApi, "call">, vm: VmAddress): Promise<Observation<VmConfig>> {
  return observe(() => api.call<VmConfig>("GET", `${pathOf(vm)}/config`));
}

/** Returns the attached disks that are neither ours nor planned. @param own our disks, according to the state */
export function foreignDisks(config: VmConfig, own: readonly RecordedDisk[], wanted?: VmValues): AttachedDisk[] {
  return attachedDisks(config).filter(
    (disk) => !isOwnDisk(disk, own) && !disksOf(wanted).some((each) => describes(each, disk)),
  );
}

function describes({ interface: name, datastoreId, size, pathInDatastore }: VmDisk, disk: AttachedDisk): boolean {
  if (name !== disk.interface) return false;
  return pathInDatastore
    ? disk.volume.endsWith(pathInDatastore)
    : datastoreId === disk.storage && size === disk.sizeGiB;
}

/** Returns the NICs that were added by hand. The state can't tell, because the provider reads all NICs into it. */
export function foreignCards(config: VmConfig, wanted?: VmValues): { name: string; bridge?: string }[] {
  const cards = (wanted?.networkDevices ?? []) as { bridge?: string }[];
  const names = Object.keys(config).filter((name) => /^net[1-9]\d*$/.test(name));
  return names.sort().flatMap((name) => {
    const text = String(config[name]);
    const { bridge } = optionsIn(text, "model");
    const isWanted = bridge !== undefined && cards[Number(name.slice(3))]?.bridge === bridge;
    return isWanted || text.includes(`=${additionalMacPrefix}`) ? [] : { name, bridge };
  });
}
