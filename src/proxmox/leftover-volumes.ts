/**
 * Finds volumes that have outlived their VM. When Proxmox VE deletes a VM, it only warns if it cannot remove a volume.
 * The cloud-init drive has a fixed name, so a remaining one blocks the next VM with that ID.
 * Source: github.com/proxmox/qemu-server, 9.2.6: src/PVE/QemuServer.pm (`destroy_vm`), src/PVE/API2/Qemu.pm
 * (`create_disks`).
 */
import { needsRealCluster } from "../config/command-name.ts";
import type { ProxmoxApi } from "./api.ts";
import type { VmAddress } from "./vms/vm-control.ts";

type Api = Pick<ProxmoxApi, "call">;

/**
 * Lists the volumes of VMs on a storage. A token for a pool only sees those of existing VMs.
 * Source: github.com/proxmox/pve-storage, src/PVE/Storage.pm (`check_volume_access`).
 */
export async function volumesOn(api: Api, host: string, storage: string): Promise<string[]> {
  const listed = await api.call<{ volid: string }[]>("GET", `/nodes/${host}/storage/${storage}/content?content=images`);
  return listed.map(({ volid }) => volid).sort();
}

export function isDriveOf(vmId: number, volume: string): boolean {
  return new RegExp(`[:/]vm-${vmId}-cloudinit(\\.\\w+)?$`).test(volume);
}

/** Returns the volume that has blocked a creation. @param error of the storage, whose wording depends on its kind */
export function blockingVolume(vmId: number, storage: string, error: string): string | undefined {
  const [, name] = new RegExp(`((?:${vmId}/)?vm-${vmId}-cloudinit(?:\\.\\w+)?).*exists`, "s").exec(error) ?? [];
  return name && `${storage}:${name}`;
}

/** Returns the volumes that the last deletion of a VM has failed to remove. */
export async function undeletedVolumes(api: Api, { host, vmId }: VmAddress): Promise<string[]> {
  const tasks = `/nodes/${host}/tasks`;
  const query = `vmid=${vmId}&typefilter=qmdestroy&source=all&limit=1`;
  const [task] = await api.call<{ upid: string; status?: string }[]>("GET", `${tasks}?${query}`);
  if (!task || task.status === "OK") return [];
  const log = await api.call<{ t: string }[]>("GET", `${tasks}/${encodeURIComponent(task.upid)}/log?limit=5000`);
  return log.flatMap(({ t }) => /Could not remove disk '([^']+)'/.exec(t)?.[1] ?? []);
}

export function freeingHint(volumes: readonly string[], host: string): string {
  const commands = volumes.map((volume) => needsRealCluster(`pvesm free ${volume}`)).join("; ");
  return `unless another VM uses ${volumes.length > 1 ? "them" : "it"}, run \`${commands}\` on ${host}`;
}
