/**
 * Kinds of storage, with the formats and names of their volumes, and their locks.
 * Source: github.com/proxmox/pve-storage, 9.1.7: src/PVE/Storage (`alloc_image`, `cluster_lock_storage`);
 * github.com/proxmox/qemu-server, 9.2.6: src/PVE/API2/Qemu.pm (`create_disks`).
 */
import type { Properties } from "../protocol/properties.ts";
import { privilegesOn } from "./access.ts";
import type { DataCenter } from "./datacenter.ts";
import { fileKey, type ProxmoxState, type VmState, type VolumeState } from "./state.ts";

type Vm = Pick<VmState, "vmId" | "host" | "config" | "volumes" | "plugged">;

const volumeMs = 1000;
const lockTimeoutMs = 10_000;

/** Stack files have no kinds, so the name of a storage decides. A directory also stands for NFS. */
export function kindOf(storage: string): "lvmthin" | "zfspool" | "rbd" | "dir" {
  if (storage.includes("lvm")) return "lvmthin";
  if (storage.includes("zfs")) return "zfspool";
  return /rbd|ceph/.test(storage) ? "rbd" : "dir";
}

export function driveName({ initialization }: Properties): string | undefined {
  return initialization && (initialization.interface || "ide2");
}

/** @param name of the interface */
export function volumeIdOf({ vmId, config, volumes }: Vm, name: string): string {
  const storage = volumes[name]?.storage ?? "";
  if (name === driveName(config)) return driveId(vmId, config.initialization);
  const disk = name === "efidisk0" ? config.efiDisk : config.disks?.find((each: Properties) => each.interface === name);
  return idOf(vmId, storage, `disk-${numberOf(volumes, name)}`, volumes[name]?.format ?? disk?.fileFormat ?? "raw");
}

export function numberOf(volumes: Vm["volumes"], name: string): number {
  return volumes[name]?.number ?? Object.keys(volumes).indexOf(name);
}

/** Returns the volumes that a VM owns by their names and its host can reach, except `vm.volumes`, by {@link fileKey}. */
export function strayVolumes(state: ProxmoxState, { vmId, host }: Vm): Record<string, VolumeState> {
  const name = new RegExp(`([^/:]+):(?:${vmId}/)?vm-${vmId}-(?:disk-(\\d+)|[^.]+)(?:\\.(\\w+))?$`);
  const strays: Record<string, VolumeState> = {};
  for (const [key, volume] of Object.entries(state.volumes ?? {})) {
    const [id, storage = "", number, format] = name.exec(key) ?? [];
    if (!id || key !== fileKey(state, host, id)) continue;
    strays[key] = { ...volume, storage, format, number: number === undefined ? undefined : Number(number) };
  }
  return strays;
}

function driveId(vmId: number, { datastoreId, fileFormat }: Properties): string {
  return idOf(vmId, datastoreId, "cloudinit", fileFormat || "qcow2");
}

function idOf(vmId: number, storage: string, name: string, format: string): string {
  return kindOf(storage) === "dir"
    ? `${storage}:${vmId}/vm-${vmId}-${name}.${format}`
    : `${storage}:vm-${vmId}-${name}`;
}

/**
 * Returns a new cloud-init drive as the provider reads it: only a file has a format. RBD ignores the requested one.
 * @throws Error if the storage refuses it
 */
export function newDrive(
  state: ProxmoxState,
  { vmId, host }: Pick<Vm, "vmId" | "host">,
  wanted: Properties,
): Properties {
  const { fileFormat, ...drive } = wanted;
  const kind = kindOf(drive.datastoreId);
  if (["lvmthin", "zfspool"].includes(kind) && (fileFormat || "raw") !== "raw") {
    throw new Error(`unsupported format '${fileFormat}'`);
  }
  const id = driveId(vmId, wanted);
  if (state.volumes?.[fileKey(state, host, id)]) throw new Error(`disk image '${id.split(":")[1]}' already exists`);
  return kind === "dir" ? { ...drive, fileFormat: fileFormat || "qcow2" } : drive;
}

/** Holds the lock of a storage for one volume. Returns false if other tasks hold it for too long. */
export async function lockStorage({ state, world }: DataCenter, host: string, storage: string): Promise<boolean> {
  state.storageLocks ??= {};
  const key = fileKey(state, host, storage);
  const waitMs = Math.max(0, (state.storageLocks[key] ?? 0) - world.clock.nowMs);
  const isLate = waitMs >= lockTimeoutMs;
  if (!isLate) state.storageLocks[key] = world.clock.nowMs + waitMs + volumeMs;
  await world.clock.sleep(isLate ? lockTimeoutMs : waitMs + volumeMs);
  return !isLate;
}

export function lockTimeout(storage: string): string {
  return `can't lock file '/var/lock/pve-manager/pve-storage-${storage}' - got timeout`;
}

/**
 * Deletes the attached and unused volumes that a VM owns by their names, even if another guest uses them. One whose
 * storage is locked stays, with a warning in the log of the task.
 * Source: github.com/proxmox/qemu-server, 9.2.6: src/PVE/QemuServer.pm (`destroy_vm`).
 * @param withUnreferenced also deletes all other volumes with its ID
 */
export async function freeVolumes(dataCenter: DataCenter, vm: Vm, withUnreferenced: boolean): Promise<void> {
  const { state } = dataCenter;
  const referenced = Object.values(vm.plugged ?? {}).map((id) => fileKey(state, vm.host, id));
  for (const key of Object.keys(strayVolumes(state, vm))) {
    if (withUnreferenced || referenced.includes(key)) delete state.volumes?.[key];
  }
  const log: string[] = [];
  for (const [name, { storage, sizeGiB, content }] of Object.entries(vm.volumes)) {
    if (await lockStorage(dataCenter, vm.host, storage)) continue;
    const id = volumeIdOf(vm, name);
    state.volumes = { ...state.volumes, [fileKey(state, vm.host, id)]: { sizeGiB, ...(content && { content }) } };
    log.push(`WARN: Could not remove disk '${id}', check manually: ${lockTimeout(storage)}`);
  }
  state.deletionLogs = { ...state.deletionLogs, [vm.vmId]: log };
}

/** Answers requests for volumes, replication and the tasks that have deleted VMs; undefined for others. */
export function respondVolumes(state: ProxmoxState, pathname: string, query: URLSearchParams): unknown {
  const [, host = "", path = ""] = /^\/api2\/json\/nodes\/([^/]+)(\/.*)$/.exec(decodeURIComponent(pathname)) ?? [];
  if (path === "/replication")
    return (state.vms[query.get("guest") ?? ""]?.replicas ?? []).map((target) => ({ target }));
  if (path === "/tasks" && query.get("typefilter") === "qmdestroy") {
    const vmId = query.get("vmid") ?? "";
    const count = state.deletionLogs?.[vmId]?.length;
    return [{ upid: `UPID:${host}:0:0:0:qmdestroy:${vmId}:root@pam:`, status: count ? `WARNINGS: ${count}` : "OK" }];
  }
  const [, deleted] = /:qmdestroy:(\d+):.*\/log$/.exec(path) ?? [];
  if (deleted) return state.deletionLogs?.[deleted]?.map((t) => ({ t }));
  const [, storage] = /^\/storage\/([^/]+)\/content$/.exec(path) ?? [];
  if (!storage || query.get("content") !== "images") return undefined;
  const referenced = Object.values(state.vms).flatMap((vm) =>
    Object.entries(vm.volumes).map(
      ([name, volume]) => [fileKey(state, vm.host, volumeIdOf(vm, name)), volume] as const,
    ),
  );
  const prefix = fileKey(state, host, `${storage}:`);
  return [...referenced, ...Object.entries(state.volumes ?? {})]
    .filter(([key]) => key.startsWith(prefix))
    .map(([key, { sizeGiB }]) => ({
      volid: `${storage}:${key.slice(prefix.length)}`,
      vmid: Number(/vm-(\d+)-/.exec(key)?.[1]),
      size: sizeGiB * 1024 ** 3,
    }))
    .filter(({ vmid }) => String(vmid) === (query.get("vmid") ?? String(vmid)))
    .filter(({ vmid }) => privilegesOn(state, `/vms/${vmid}`).includes("VM.Config.Disk"));
}
