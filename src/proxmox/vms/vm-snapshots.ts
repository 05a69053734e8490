/**
 * Reads the snapshots of a VM. Proxmox VE deletes no volume that has a snapshot. If that volume is local, the VM can
 * only migrate live to a host with a replica of it.
 * Source: github.com/proxmox/qemu-server, 9.2.6: src/PVE/QemuServer.pm (`try_deallocate_drive`), src/PVE/API2/Qemu.pm
 * (`move_vm_disk`) and src/PVE/QemuMigrate.pm (`scan_local_volumes`).
 */
import type { ProxmoxApi } from "../api.ts";
import { type Preconditions, pathOf, type VmAddress } from "./vm-control.ts";

type Api = Pick<ProxmoxApi, "call">;

export async function snapshotsOf(api: Api, vm: VmAddress): Promise<string[]> {
  const listed = await api.call<{ name: string }[]>("GET", `${pathOf(vm)}/snapshot`);
  return listed.flatMap(({ name }) => (name === "current" ? [] : name)).sort();
}

/** Operations that the local volumes of a running VM allow. */
interface LocalVolumes {
  /** Snapshots that prevent a live migration, except to `replicas`. */
  names: string[];
  /** Hosts to which it can migrate with these snapshots. */
  replicas: string[];
  /** Targets of its replication jobs. If it has any, only root can migrate it to another host (`migrate_vm`). */
  jobTargets: string[];
}

export async function localVolumes(
  api: Api,
  { host, vmId }: VmAddress,
  { local_disks: disks = [] }: Preconditions,
): Promise<LocalVolumes> {
  const tied = disks.filter((disk) => disk.referenced_in_snapshot && !disk.is_vmstate && !disk.is_cloudinit);
  const names = [...new Set(tied.flatMap((disk) => Object.keys(disk.referenced_in_snapshot ?? {})))].sort();
  const jobs = disks.some(({ cdrom }) => !cdrom)
    ? await api.call<{ target: string }[]>("GET", `/nodes/${host}/replication?guest=${vmId}`)
    : [];
  const jobTargets = jobs.map(({ target }) => target);
  const isReplicated = tied.every(({ cdrom, replicate }) => !cdrom && replicate !== 0);
  return { names, replicas: isReplicated ? jobTargets : [], jobTargets };
}

/** Returns the local volumes and CD images that a VM does not own, and with which it cannot migrate. */
export function foreignVolumes(vmId: number, { local_disks: disks = [] }: Preconditions) {
  return disks.filter(({ volid }) => !volid.includes(`vm-${vmId}-`));
}
