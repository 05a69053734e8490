/**
 * Snapshots and backups of a VM: its configuration, and the content of its disks.
 * Source: github.com/proxmox/qemu-server, 9.2.6: src/PVE/QemuConfig.pm (`__snapshot_rollback_get_unused`) and
 * src/PVE/QemuServer.pm (`restore_cleanup_oldconf`, `restore_allocate_devices`, `rescan`).
 */
import { fileKey, type ProxmoxState, type SavedVm, type VmState, type VolumeState } from "./state.ts";
import { diskAt, isSameVolume, isUnused, keepAsUnused, numberVolumes, pinNumbers } from "./vm-disks.ts";
import { identityOf } from "./vm-identity.ts";
import { driveName, strayVolumes, volumeIdOf } from "./volumes.ts";

/** Neither a snapshot nor a backup contains unused disks. */
export function saveVm(vm: VmState): SavedVm {
  pinNumbers(vm);
  const volumes = Object.fromEntries(Object.entries(vm.volumes).filter(([key]) => !isUnused(key)));
  return structuredClone({ config: vm.config, volumes, identity: identityOf(vm) });
}

/** The pool is not part of the configuration file. */
function load(vm: VmState, saved: SavedVm): void {
  const { poolId } = vm.config;
  Object.assign(vm, structuredClone(saved));
  if (poolId) vm.config.poolId = poolId;
}

/** Returns the volumes except the cloud-init drive, with their formats. */
function disksOf(vm: VmState) {
  pinNumbers(vm);
  return Object.entries(vm.volumes)
    .filter(([key]) => key !== driveName(vm.config))
    .map(([key, volume]) => ({
      key,
      id: volumeIdOf(vm, key),
      volume: { ...volume, format: volume.format ?? diskAt(vm, key)?.fileFormat },
    }));
}

/** Gives the volumes of a snapshot their old interface, size and content. All others become unused disks. */
export function rollBack(vm: VmState, snapshot: SavedVm): void {
  const others = disksOf(vm).filter(({ volume }) =>
    Object.values(snapshot.volumes).every((each) => !isSameVolume(each, volume)),
  );
  load(vm, snapshot);
  for (const { key, volume } of others) if (isUnused(key)) vm.volumes[key] = volume;
  for (const { key, volume } of others) if (!isUnused(key)) keepAsUnused(vm, volume);
}

/**
 * Deletes the disks on the interfaces of a backup and all snapshots, and allocates the disks again. All other volumes
 * with the VM's ID become unused disks.
 */
export function restoreInPlace(state: ProxmoxState, vm: VmState, backup: SavedVm): void {
  for (const { id, key, volume } of disksOf(vm)) {
    if (!backup.volumes[key]) leaveVolume(state, vm, id, volume);
  }
  load(vm, backup);
  delete vm.snapshots;
  delete vm.savedStates;
  for (const volume of Object.values(vm.volumes)) delete volume.number;
  numberVolumes(state, vm);
  rescan(state, vm);
}

/** Stores a volume that no VM refers to. */
export function leaveVolume(
  state: ProxmoxState,
  { host }: VmState,
  id: string,
  { sizeGiB, content }: VolumeState,
): void {
  state.volumes = { ...state.volumes, [fileKey(state, host, id)]: { sizeGiB, ...(content && { content }) } };
}

/** Adds the unreferenced disks with the VM's ID as unused ones, in the order of their names. */
export function rescan(state: ProxmoxState, vm: VmState): void {
  pinNumbers(vm);
  const idOf = (key: string) => key.replace(/^[^:]*\//, "");
  const strays = Object.entries(strayVolumes(state, vm)).filter(([, { number }]) => number !== undefined);
  for (const [key, volume] of strays.toSorted(([a], [b]) => (idOf(a) < idOf(b) ? -1 : 1))) {
    keepAsUnused(vm, volume);
    delete state.volumes?.[key];
  }
}
