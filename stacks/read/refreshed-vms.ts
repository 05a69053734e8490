/**
 * Reads the settings of VMs that users change in Proxmox VE before they change the stack file. A preview does not save its
 * refresh, so the program would check the plan against the state from before it.
 */
import type { Deployed, DeployedNode } from "../../facts/facts.ts";
import type { ProxmoxApi } from "../../machines/proxmox/api.ts";
import type { VmConfig } from "../../machines/proxmox/vm-control.ts";
import { optionsIn } from "../../machines/proxmox/vm-kept.ts";

const gibibytes: Record<string, number> = { M: 1 / 1024, G: 1, T: 1024 };

/** The refresh itself reports a VM that cannot be read. */
export async function withRefreshedVms(deployed: Deployed, api: Pick<ProxmoxApi, "call">): Promise<Deployed> {
  const nodes = [...deployed.nodes].map(async ([name, node]): Promise<[string, DeployedNode]> => {
    if (!node.live || node.live.isOffline) return [name, node];
    const path = `/nodes/${node.live.host}/qemu/${node.vmId}/config`;
    const config = await api.call<VmConfig>("GET", path).catch(() => undefined);
    return [name, config ? refreshed(node, config) : node];
  });
  return { ...deployed, nodes: new Map(await Promise.all(nodes)) };
}

function refreshed(node: DeployedNode, config: VmConfig): DeployedNode {
  const disks = node.disks?.flatMap((disk) => {
    const { file, size = "" } = optionsIn(String(config[disk.interface] ?? ""), "file");
    const sizeGiB = Math.floor(Number.parseFloat(size) * (gibibytes[size.slice(-1)] ?? 0)) || disk.sizeGiB;
    return file ? { ...disk, storage: file.replace(/:.*/, ""), sizeGiB } : [];
  });
  const { bridge, tag } = optionsIn(String(config.net0 ?? ""), "model");
  return { ...node, disks, network: bridge ? { bridge, vlanId: Number(tag) || undefined } : node.network };
}
