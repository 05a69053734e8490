/** Reads the disks in the configuration of a VM. Pure functions. */
import { optionsIn, sizeGiBIn } from "./manual-settings.ts";
import { isPodVolume } from "./vm-changes.ts";
import type { VmConfig } from "./vm-control.ts";

export interface AttachedDisk {
  interface: string;
  /** `local-lvm:vm-100-disk-2`, or the path of a device of the host. */
  volume: string;
  /** Undefined for a device of the host. */
  storage?: string;
  sizeGiB: number;
  /** Whether it has the options of a disk that the provider has attached. */
  isOfProvider: boolean;
}

/**
 * Options that identify a disk as attached by the Pulumi provider: it writes these default values, which the web
 * interface and `qm` leave out. A migration, a restore, a move and a resize keep a disk's options, and a detached disk
 * loses them. A transform or an edit in the web interface can change some. Orrery doesn't mark disks with a serial
 * number instead: older disks have none, and before machine version 10, a serial number changes the name in
 * /dev/disk/by-id by which users select a disk.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmox/nodes/vms/custom_storage_device.go
 * (`EncodeOptions`); github.com/proxmox/qemu-server, 9.2.6: src/PVE/QemuServer.pm (`clone_disk`,
 * `vm_migrate_alloc_nbd_disks`, `restore_update_config_line`), src/PVE/QemuServer/DriveDevice.pm (`device_id`).
 */
const providerOptions = Object.entries({ aio: "io_uring", backup: "1", cache: "none", iothread: "0", replicate: "1" });

/** Returns a VM's disks, without CD drives, and without pod volumes, which are detached when the node is drained. */
export function attachedDisks(config: VmConfig): AttachedDisk[] {
  const names = Object.keys(config).filter((name) => /^(ide|sata|scsi|virtio)\d+$/.test(name));
  return names.sort().flatMap((name) => {
    const { file: volume = "", media, size, ...options } = optionsIn(String(config[name]), "file");
    if (media === "cdrom" || isPodVolume(volume)) return [];
    const isOfProvider = providerOptions.filter(([key, value]) => options[key] === value).length > 1;
    return { interface: name, volume, storage: storageOf(volume), sizeGiB: sizeGiBIn(size), isOfProvider };
  });
}

export function unusedVolumes(config: VmConfig): { key: string; volume: string }[] {
  return volumesIn(config).filter(({ key }) => key.startsWith("unused"));
}

/** Returns all volumes that the configuration of a VM or a container refers to. */
export function volumesIn(config: VmConfig): { key: string; volume: string }[] {
  const keys = Object.keys(config).filter((name) =>
    /^(rootfs|vmstate|(ide|sata|scsi|virtio|efidisk|tpmstate|unused|mp)\d+)$/.test(name),
  );
  return keys.sort().map((key) => {
    const { file, volume } = optionsIn(String(config[key]), "file");
    return { key, volume: file ?? volume ?? "" };
  });
}

/** Returns undefined for a device of the host. */
export function storageOf(volume: string): string | undefined {
  return /^([^/:]+):/.exec(volume)?.[1];
}

/** `scsi1 (local-lvm:vm-100-disk-2, 100 GiB)` */
export function describeDisk({ interface: name, volume, sizeGiB }: AttachedDisk): string {
  return `${name} (${volume}, ${sizeGiB} GiB)`;
}
