/**
 * Keeps the deletion of a VM from deleting the volumes of pods. The volumes of proxmox-csi belong to a VM ID. Proxmox
 * VE deletes them with a VM that has this ID: always those in its configuration, including unused ones, and all others
 * with `destroy-unreferenced-disks`, which is the provider's default.
 * Source: github.com/proxmox/qemu-server, src/PVE/QemuServer.pm (`destroy_vm`).
 */
import { cliWithoutStack, qm, stackFileCommand } from "../config/command-name.ts";
import { stackOf } from "../model/urn.ts";
import type { ProxmoxApi } from "./api.ts";
import { isPodVolume } from "./vms/vm-changes.ts";
import type { Setting } from "./vms/vm-control.ts";

/**
 * The VM ID that owns the volumes of proxmox-csi. Don't change it with the plugin's `controllerVmID` once volumes
 * exist: the plugin would treat them as replicated, and fail to delete them.
 * Source: github.com/sergelogvinov/proxmox-csi-plugin, v0.19.1: pkg/csi/utils.go (`deleteReplication`).
 */
export const volumeOwnerId = 9999;

/** Name of the empty VM that keeps other guests from getting the ID. The plugin ignores a VM with that ID. */
export const placeholderName = "proxmox-csi-volumes";

export const unreservedRisk = `a new guest can get the VM ID ${volumeOwnerId}, and its deletion can delete all volumes of proxmox-csi`;

/**
 * The command that creates the empty VM, with protection. Proxmox VE refuses to delete a protected VM, to restore a
 * backup over it, and to remove its disks.
 */
export const placeholderCommand = `qm create ${volumeOwnerId} --name ${placeholderName} --protection 1 --description 'Reserves the ID of the volumes of proxmox-csi. Deleting this VM can delete them all.'`;

/**
 * Returns the WWN of a pod's volume on a SCSI interface, or the start of all their WWNs.
 * Source: github.com/sergelogvinov/proxmox-csi-plugin, v0.19.1: pkg/csi/utils.go (`attachVolume`).
 */
export function podVolumeWwn(slot?: number): string {
  return Buffer.from(`PVC-ID${slot?.toString().padStart(2, "0") ?? ""}`).toString("hex");
}

/** Source: github.com/proxmox/pve-access-control, src/PVE/AccessControl.pm (`remove_vm_access`). */
export function lostGrantHint(): string {
  return `its deletion also removes the roles on /vms/${volumeOwnerId}, so run the script of ${stackFileCommand("tokens")} afterwards`;
}

/**
 * Throws if deleting a VM would also delete pod volumes. @param vm its outputs in the state, with its delete options
 */
export async function requireKeptVolumes(
  api: Pick<ProxmoxApi, "call">,
  urn: string,
  vm: Record<string, unknown>,
): Promise<void> {
  const { nodeName: host, vmId, name, deleteUnreferencedDisksOnDestroy } = vm;
  if (vmId !== volumeOwnerId) return;
  const refusal = `VM ${vmId} of ${name} was not deleted, because Proxmox VE would also delete volumes of proxmox-csi`;
  const settings = await api.call<Setting[]>("GET", `/nodes/${host}/qemu/${vmId}/pending`);
  const keys = settings.flatMap(({ key, value, pending }) => ([value, pending].some(isPodVolume) ? key : []));
  if (keys.length > 0) {
    throw new Error(
      `${refusal}; on ${host}, stop it and remove the lines ${keys.join(", ")} from /etc/pve/qemu-server/${vmId}.conf, then run the command again; ${lostGrantHint()}`,
    );
  }
  if (deleteUnreferencedDisksOnDestroy === false) return;
  const path = `/nodes/${host}/storage`;
  const storages = await api.call<{ storage: string; active?: number }[]>("GET", `${path}?content=images&enabled=1`);
  for (const { storage } of storages.filter(({ active }) => active)) {
    const volumes = await api.call<{ volid: string }[]>(
      "GET",
      `${path}/${storage}/content?content=images&vmid=${vmId}`,
    );
    if (!volumes.some(({ volid }) => isPodVolume(volid))) continue;
    // The hint only refreshes this VM. A refresh of all resources needs Kubernetes, which a destroy has already
    // stopped.
    const refresh = `${cliWithoutStack("pulumi")} refresh -s ${stackOf(urn).stack} --target '${urn}'`;
    throw new Error(
      `${refusal}; run \`${qm()} stop ${vmId} && ${qm()} destroy ${vmId}\` on ${host}, which keeps them, then \`${refresh}\` and the command again; ${lostGrantHint()}`,
    );
  }
}
