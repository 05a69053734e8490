/**
 * Reads the settings of VMs that users change in Proxmox VE before they change the stack file. A preview does not save its
 * refresh, so the program would check the plan against the state from before it.
 */

import type { ProxmoxApi } from "../../machines/proxmox/api.ts";
import { optionsIn, sizeGiBIn } from "../../machines/proxmox/vms/manual-settings.ts";
import type { VmConfig } from "../../machines/proxmox/vms/vm-control.ts";
import type { Observed, ObservedNode } from "../../model/observed.ts";

/** The refresh itself reports a VM that cannot be read. */
export async function withRefreshedVms(deployed: Observed, api: Pick<ProxmoxApi, "call">): Promise<Observed> {
  const nodes = [...deployed.nodes].map(async ([name, node]): Promise<[string, ObservedNode]> => {
    if (!node.live || node.live.isOffline) return [name, node];
    const path = `/nodes/${node.live.host}/qemu/${node.vmId}/config`;
    const config = await api.call<VmConfig>("GET", path).catch(() => undefined);
    return [name, config ? refreshed(node, config) : node];
  });
  return { ...deployed, nodes: new Map(await Promise.all(nodes)) };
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
  return { ...node, disks, network, cloudInitFile: storage && format ? { storage, format } : undefined };
}
