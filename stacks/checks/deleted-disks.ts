/**
 * Names the detached disks of removed nodes, and those that were attached by hand. Proxmox VE deletes all volumes with a VM's ID.
 * Source: github.com/proxmox/qemu-server, 9.2.6: src/PVE/QemuServer.pm (`destroy_vm`).
 */
import type { Deployed, NodePlan } from "../../facts/facts.ts";
import type { ProxmoxApi } from "../../machines/proxmox/api.ts";
import { foreignDisks, observeConfig } from "../../operations/picture/vm-devices.ts";

export async function deletedDiskWarnings(
  api: Pick<ProxmoxApi, "call">,
  planned: readonly Pick<NodePlan, "name">[],
  { nodes }: Pick<Deployed, "nodes">,
): Promise<string[]> {
  const warnings = [...nodes].map(async ([name, { vmId, live, disks }]) => {
    if (vmId === undefined || !live || live.isOffline || planned.some((node) => node.name === name)) return [];
    const config = await observeConfig(api, { vmId, host: live.host });
    if (!config.isKnown) return [`cannot read which disks are deleted with the VM of ${name}: ${config.reason}`];
    const isDeleted = (volume: unknown) => String(volume).includes(`vm-${vmId}-`);
    const reassign = "give it to another VM first (Disk Action > Reassign Owner)";
    const attached = foreignDisks(config.value, { disks })
      .filter(({ volume }) => isDeleted(volume))
      .map(
        (disk) =>
          `${disk.interface} (${disk.volume}, ${disk.sizeGiB} GiB), which was attached by hand; to keep it, detach it in Proxmox VE and ${reassign}`,
      );
    const detached = Object.entries(config.value)
      .filter(([key, volume]) => key.startsWith("unused") && isDeleted(volume))
      .map(([key, volume]) => `the detached disk ${key} (${volume}); to keep it, ${reassign}`);
    return [...attached, ...detached.sort()].map((disk) => `the removal of ${name} also deletes ${disk}`);
  });
  return (await Promise.all(warnings)).flat();
}
