/**
 * Finds disks and NICs that were added to a VM by hand. When the provider changes one disk, it detaches all that
 * are not in its inputs, and takes over one at the interface of a new disk. It does the same with NICs.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/vm/vm.go (`vmUpdate`), disk/disk.go.
 */

import type { ProxmoxApi } from "../../machines/proxmox/api.ts";
import { optionsIn, sizeGiBIn } from "../../machines/proxmox/vms/manual-settings.ts";
import { isPodVolume } from "../../machines/proxmox/vms/vm-changes.ts";
import { pathOf, type VmAddress, type VmConfig } from "../../machines/proxmox/vms/vm-control.ts";
import { disksOf, type VmDisk, type VmValues } from "../../machines/proxmox/vms/vm-volumes.ts";
import { additionalMacPrefix } from "../../model/addressing.ts";
import { type Observation, observe } from "./observation.ts";

export interface ForeignDisk {
  interface: string;
  /** `local-lvm:vm-100-disk-2`, or the path of a device of the host. */
  volume: string;
  /** Undefined for a device of the host. */
  storage?: string;
  sizeGiB: number;
}

/** Reads the configuration of a VM as the provider does: with its pending changes. */
export function observeConfig(api: Pick<ProxmoxApi, "call">, vm: VmAddress): Promise<Observation<VmConfig>> {
  return observe(() => api.call<VmConfig>("GET", `${pathOf(vm)}/config`));
}

/** Returns the disks that are neither stored nor wanted. Volumes of pods leave the VM with the drain of their node. */
export function foreignDisks(config: VmConfig, stored?: VmValues, wanted?: VmValues): ForeignDisk[] {
  const names = Object.keys(config).filter((name) => /^(ide|sata|scsi|virtio)\d+$/.test(name));
  return names.sort().flatMap((name) => {
    const { file: volume = "", media, size } = optionsIn(String(config[name]), "file");
    if (media === "cdrom" || isPodVolume(volume) || disksOf(stored).some((own) => own.interface === name)) return [];
    const disk = { interface: name, volume, storage: /^([^/:]+):/.exec(volume)?.[1], sizeGiB: sizeGiBIn(size) };
    return disksOf(wanted).some((own) => describes(own, disk)) ? [] : disk;
  });
}

function describes({ interface: name, datastoreId, size, pathInDatastore }: VmDisk, disk: ForeignDisk): boolean {
  if (name !== disk.interface) return false;
  return pathInDatastore
    ? disk.volume.endsWith(pathInDatastore)
    : datastoreId === disk.storage && size === disk.sizeGiB;
}

/** Returns the additional NICs that are not wanted. The state cannot tell: the provider reads all cards into it. */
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
