/**
 * Creates, moves, detaches and attaches the disks of a VM, and names their volumes.
 * Source: github.com/proxmox/pve-storage, 9.1.7: src/PVE/Storage/Plugin.pm (`get_next_vm_diskname`);
 * github.com/proxmox/qemu-server, 9.2.6: src/PVE/API2/Qemu.pm (`create_disks`, `move_vm_disk`) and src/PVE/QemuServer.pm
 * (`vmconfig_register_unused_drive`, `try_deallocate_drive`).
 */
import type { Properties } from "../protocol/properties.ts";
import type { ProxmoxState, VmState, VolumeState } from "./state.ts";
import { driveName, kindOf, numberOf, strayVolumes, volumeIdOf } from "./volumes.ts";

type Vm = Pick<VmState, "vmId" | "host" | "config" | "volumes">;

export function isUnused(key: string): boolean {
  return key.startsWith("unused");
}

export function isSameVolume(one: VolumeState, other: VolumeState): boolean {
  return one.storage === other.storage && one.number === other.number;
}

/** Returns the options of an attached disk, in the format of `VmLegacy`. */
export function diskAt({ config }: Pick<Vm, "config">, key: string): Properties | undefined {
  if (key === "efidisk0") return config.efiDisk;
  return key === "tpmstate0" ? config.tpmState : config.disks?.find((disk: Properties) => disk.interface === key);
}

export function volumeAt({ volumes }: Pick<Vm, "volumes">, key: string): VolumeState {
  const volume = volumes[key];
  if (!volume) throw new Error(`disk '${key}' does not exist`);
  return volume;
}

/** Stores the numbers that follow from positions, so that no volume changes its name when another one comes or goes. */
export function pinNumbers({ config, volumes }: Vm): void {
  for (const [key, volume] of Object.entries(volumes)) {
    if (key !== driveName(config)) volume.number = numberOf(volumes, key);
  }
}

function lowest(isTaken: (number: number) => boolean, from = 0): number {
  return isTaken(from) ? lowest(isTaken, from + 1) : from;
}

/** Returns the numbers of the volumes with the VM's ID on a storage, whether the VM refers to them or not. */
function takenNumbers(state: ProxmoxState, vm: Vm, storage: string): number[] {
  const own = Object.entries(vm.volumes).filter(([key]) => key !== driveName(vm.config));
  const all = [...own.map(([, volume]) => volume), ...Object.values(strayVolumes(state, vm))];
  return all.flatMap((volume) => (volume.storage === storage ? (volume.number ?? []) : []));
}

export function freeNumber(state: ProxmoxState, vm: Vm, storage: string): number {
  const taken = takenNumbers(state, vm, storage);
  return lowest((number) => taken.includes(number));
}

/** Gives a number to each volume that has none, in the order of their keys: `efidisk0`, `scsi0`, `scsi1`. */
export function numberVolumes(state: ProxmoxState, vm: Vm): void {
  for (const key of Object.keys(vm.volumes).sort()) {
    const volume = volumeAt(vm, key);
    if (key !== driveName(vm.config)) volume.number ??= freeNumber(state, vm, volume.storage);
  }
}

/** Adds a volume to the unused disks. Returns its key. */
export function keepAsUnused({ volumes }: Pick<Vm, "volumes">, volume: VolumeState, format?: string): string {
  const key = `unused${lowest((index) => `unused${index}` in volumes)}`;
  volumes[key] = { ...volume, ...(format && { format }) };
  return key;
}

/** Returns the snapshots that contain a volume. */
export function snapshotsWith(vm: VmState, key: string): string[] {
  return (vm.snapshots ?? []).filter((name) => {
    const saved = vm.savedStates?.[name]?.volumes;
    return !saved || Object.values(saved).some((volume) => isSameVolume(volume, volumeAt(vm, key)));
  });
}

export function assertCanDeleteSource(vm: VmState, key: string): void {
  if (snapshotsWith(vm, key).length > 0) throw new Error("you can't move a disk with snapshots and delete the source");
}

/** Copies a disk to a new volume. The disk keeps its options. */
export function moveDisk(
  state: ProxmoxState,
  vm: VmState,
  key: string,
  { storage, format, deleteSource }: { storage: string; format?: string; deleteSource: boolean },
): void {
  pinNumbers(vm);
  const [source, disk = {}] = [volumeAt(vm, key), diskAt(vm, key)];
  const fileFormat = kindOf(storage) === "dir" ? (format ?? disk.fileFormat ?? "raw") : "raw";
  if (source.storage === storage && fileFormat === (disk.fileFormat ?? "raw")) {
    throw new Error("you can't move to the same storage with same format");
  }
  if (deleteSource) assertCanDeleteSource(vm, key);
  vm.volumes[key] = { ...source, storage, number: freeNumber(state, vm, storage) };
  if (!deleteSource) keepAsUnused(vm, source, disk.fileFormat);
  Object.assign(disk, { datastoreId: storage, fileFormat });
}

/** Leaves the volume as an unused disk, which has no options. Returns its new key. */
export function detachDisk(vm: Vm, key: string): string {
  pinNumbers(vm);
  const unused = keepAsUnused(vm, volumeAt(vm, key), diskAt(vm, key)?.fileFormat);
  delete vm.volumes[key];
  vm.config.disks = vm.config.disks.filter((disk: Properties) => disk.interface !== key);
  return unused;
}

/**
 * Puts a volume on an interface. A disk that is already there becomes an unused one.
 * @param source key of an unused disk, or a volume to create
 * @param options of the disk, in the format of `VmLegacy`
 */
export function attachDisk(
  state: ProxmoxState,
  vm: Vm,
  key: string,
  source: string | VolumeState,
  options: Properties = {},
): void {
  pinNumbers(vm);
  const { format = "raw", ...volume } =
    typeof source === "string" ? volumeAt(vm, source) : { ...source, number: freeNumber(state, vm, source.storage) };
  const disks: Properties[] = vm.config.disks ?? [];
  const old = diskAt(vm, key);
  if (old) keepAsUnused(vm, volumeAt(vm, key), old.fileFormat);
  if (typeof source === "string") delete vm.volumes[source];
  vm.volumes[key] = volume;
  const disk = { ...options, interface: key, datastoreId: volume.storage, size: volume.sizeGiB, fileFormat: format };
  const order = (each: Properties) => String(each.interface).replace(/\d+$/, (digits) => digits.padStart(2, "0"));
  vm.config.disks = [...disks.filter((each) => each !== old), disk].sort((a, b) => order(a).localeCompare(order(b)));
}

/** Detaches an attached disk, and deletes an unused one, like `qm set --delete`. */
export function removeDisk(vm: VmState, key: string): void {
  if (!isUnused(key)) return void detachDisk(vm, key);
  pinNumbers(vm);
  if (snapshotsWith(vm, key).length > 0) {
    throw new Error(`unable to delete '${volumeIdOf(vm, key)}' - volume is still in use (snapshot?)`);
  }
  delete vm.volumes[key];
}

/**
 * Names the local volumes of a VM that has arrived on another host. Those that QEMU does not use are copied first, and
 * keep their names if these are free. A live migration then allocates the attached disks again.
 * Source: src/PVE/QemuMigrate.pm (`sync_offline_local_volumes`); src/PVE/QemuServer.pm (`vm_migrate_alloc_nbd_disks`).
 */
export function renameAfterMigration(state: ProxmoxState, vm: VmState): void {
  pinNumbers(vm);
  if (vm.replicas?.includes(vm.host)) return;
  const strays = Object.values(strayVolumes(state, vm));
  const local = Object.entries(vm.volumes).filter(([, { storage }]) => !state.storages[storage]?.shared);
  const isLive = (key: string) => vm.status === "running" && !isUnused(key) && key !== "tpmstate0";
  const renamed = local.filter(([key, volume]) => isLive(key) || strays.some((each) => isSameVolume(each, volume)));
  const saved = Object.values(vm.savedStates ?? {}).flatMap(({ volumes }) => Object.values(volumes));
  const copies = renamed.map(([, volume]) => ({ volume, saved: saved.filter((each) => isSameVolume(each, volume)) }));
  for (const [, volume] of renamed) delete volume.number;
  for (const [key, volume] of renamed) if (!isLive(key)) volume.number = freeNumber(state, vm, volume.storage);
  numberVolumes(state, vm);
  for (const { volume, saved } of copies) for (const each of saved) each.number = volume.number;
}
