import { getContainersLegacy } from "@muhlba91/pulumi-proxmoxve/getContainersLegacy.js";
import { getNodesLegacy } from "@muhlba91/pulumi-proxmoxve/getNodesLegacy.js";
import { getVmsLegacy } from "@muhlba91/pulumi-proxmoxve/getVmsLegacy.js";
import * as pulumi from "@pulumi/pulumi";
import type { Deployed } from "../../facts/facts.ts";
import { messageOf } from "../../facts/message.ts";
import type { ProxmoxApi } from "../../machines/proxmox/api.ts";
import { type Guest, vmsOf } from "../checks/vm-id-conflicts.ts";

/**
 * Reads all VMs and containers from Proxmox. A provider that creates a VM with an existing ID can take it over, so
 * existing IDs must be known before anything is changed.
 * @param provider undefined if there are no VMs
 * @param nodes of the deployed cluster. The provider does not list the VMs of hosts that are offline. @default none
 * @throws pulumi.RunError with the provider's message if Proxmox is not available
 */
export async function listGuests(
  provider?: pulumi.ProviderResource,
  nodes: Deployed["nodes"] = new Map(),
): Promise<Guest[]> {
  if (!provider) return [];
  try {
    const [{ vms }, { containers }] = await Promise.all([
      getVmsLegacy({}, { provider }),
      getContainersLegacy({}, { provider }),
    ]);
    const missing = vmsOf({ nodes }).filter(({ vmId }) => !vms.some((vm) => vm.vmId === vmId));
    const hosts = missing.length > 0 ? await getNodesLegacy({ provider }) : undefined;
    return [
      ...missing.filter(({ host }) => hosts?.onlines[hosts.names.indexOf(host)] === false),
      ...vms.map(
        ({ vmId, name, nodeName, tags, status, template }): Guest => ({
          ...{ kind: "VM", vmId, name, host: nodeName, tags },
          ...(status === "stopped" ? { isOff: true } : {}),
          ...(template ? { isTemplate: true } : {}),
        }),
      ),
      ...containers.map(({ vmId, name, nodeName }): Guest => ({ kind: "container", vmId, name, host: nodeName })),
    ];
  } catch (error) {
    throw new pulumi.RunError(messageOf(error));
  }
}

/**
 * Returns the deployed VMs that still exist although Proxmox VE lists no guest, because the credentials lack `VM.Audit`.
 * Source: github.com/proxmox/pve-manager: PVE/API2/Cluster.pm (`nextid` needs no privilege, and fails for a used ID).
 */
export async function hiddenVms(api: Pick<ProxmoxApi, "call">, deployed: Pick<Deployed, "nodes">): Promise<Guest[]> {
  const found = vmsOf(deployed).map((vm) =>
    api.call("GET", `/cluster/nextid?vmid=${vm.vmId}`).then(
      () => [],
      () => [vm],
    ),
  );
  return (await Promise.all(found)).flat();
}
