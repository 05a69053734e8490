/**
 * Reads the VM settings that users can change in Proxmox VE before they update the stack file. A preview does not save
 * its refresh, so the program would otherwise check the plan against outdated settings.
 */

import type { Observed, ObservedNode } from "../../model/observed.ts";
import type { OwnedVm } from "../../operations/observed/owned-vms.ts";
import { attachedDisks, storageOf } from "../../proxmox/vms/attached-disks.ts";
import { at, isOwnDisk } from "../../proxmox/vms/disk-ownership.ts";
import { optionsIn, sizeGiBIn } from "../../proxmox/vms/manual-settings.ts";
import type { VmConfig } from "../../proxmox/vms/vm-control.ts";

/**
 * Updates each node from the live configuration of its VM, as a refresh would, if that VM is proven to be ours. It
 * skips a VM that cannot be read, because the refresh itself reports that.
 */
export function withRefreshedVms(deployed: Observed, owned: readonly OwnedVm[]): Observed {
  const nodes = [...deployed.nodes].map(([name, node]): [string, ObservedNode] => {
    const { ownership } = owned.find(({ claim }) => claim.name === name && claim.vmId === node.vmId) ?? {};
    return [name, ownership?.kind === "own" ? refreshed(node, ownership.guest.config) : node];
  });
  return { ...deployed, nodes: new Map(nodes) };
}

/**
 * Corrects the disks in the state of each VM resource, from the live VM and from Orrery's own list of the disks that
 * belong to it. A refresh can have stored a disk that someone else attached in place of ours, and a failed update
 * stores the size that it had planned.
 */
export function withRecordedDisks(deployed: Observed, owned: readonly OwnedVm[]): Observed {
  const nodes = [...deployed.nodes].map(([name, node]): [string, ObservedNode] => {
    const { claim, ownership } = owned.find((each) => each.claim.name === name && each.claim.vmId === node.vmId) ?? {};
    const recorded = claim?.record?.disks?.filter(({ volume }) => volume);
    if (ownership?.kind !== "own" || !recorded || !node.disks) return [name, node];
    const attached = attachedDisks(ownership.guest.config).filter((disk) => isOwnDisk(disk, recorded));
    const disks = node.disks.map((disk) => {
      const [own, live] = [at(recorded, disk), at(attached, disk)];
      if (live) return { ...disk, sizeGiB: Math.min(disk.sizeGiB, live.sizeGiB) };
      return own ? { ...disk, storage: own.storage, sizeGiB: own.sizeGiB } : disk;
    });
    const formerDisks = recorded
      .filter((disk) => at(attached, disk))
      .map(({ planned, volume: _, ...disk }) => ({ ...disk, ...planned }));
    const unprovenDisks = node.disks.filter((disk) => at(recorded, disk) && !at(attached, disk));
    return [name, { ...node, disks, formerDisks, unprovenDisks }];
  });
  return { ...deployed, nodes: new Map(nodes) };
}

function refreshed(node: ObservedNode, config: VmConfig): ObservedNode {
  const disks = node.disks?.flatMap((disk) => {
    const { file, size = "" } = optionsIn(String(config[disk.interface] ?? ""), "file");
    const sizeGiB = sizeGiBIn(size) || disk.sizeGiB;
    return file ? { ...disk, storage: file.replace(/:.*/, ""), sizeGiB } : [];
  });
  const { bridge, tag } = optionsIn(String(config.net0 ?? ""), "model");
  const network = bridge ? { bridge, vlanId: Number(tag) || undefined } : node.network;
  const [, storage, format] = /^([^:]+):[^,]*-cloudinit\.(\w+)/.exec(String(config.ide2)) ?? [];
  const [efiDisk, tpmState, cloudInit] = [config.efidisk0, config.tpmstate0, config.ide2].map((line) =>
    storageOf(String(line)),
  );
  const smallVolumes = efiDisk ? { smallVolumes: { efiDisk, tpmState, cloudInit } } : {};
  return {
    ...node,
    ...smallVolumes,
    disks,
    network,
    cloudInitFile: storage && format ? { storage, format } : undefined,
  };
}
