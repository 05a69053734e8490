/** `resume --abandon`: the way out of a maintenance whose host or nodes do not return. */

import type { ProjectRequest } from "../../../cli/command-line/arguments.ts";
import type { Terminal } from "../../../cli/progress/terminal.ts";
import { messageOf } from "../../../model/message.ts";
import { gapIn } from "../../../proxmox/vms/vm-inventory.ts";
import { inventoryFor } from "../operations/hosted-cluster.ts";
import { accountedVms } from "../operations/stray-vms.ts";
import { withClusters } from "./hosted-clusters.ts";

/**
 * Removes the marks of a maintenance, and neither starts nor moves a VM. The host can have left the stack files.
 * @returns the nodes that had a mark, and their clusters
 * @throws Error if a VM keeps its mark, after all others have lost theirs
 */
export function abandonMaintenance({ host, ...place }: ProjectRequest & { host: string }, terminal: Terminal) {
  return withClusters({ ...place, withoutState: true }, terminal, async (found, vms) => {
    const inventory = await inventoryFor(found, vms);
    const gap = gapIn(inventory, host);
    if (gap) {
      throw new Error(`${gap}; its VMs keep their marks. If it is lost, see docs/hosts.md#a-standalone-host-is-lost`);
    }
    const marked = found.flatMap((each) =>
      accountedVms([each], inventory)
        .filter(({ vm }) => vm.maintainedHost?.toLowerCase() === host.toLowerCase())
        .map(({ node, vm }) => ({ cluster: each.cluster.name, node: node.name, vm })),
    );
    const errors: string[] = [];
    for (const { node, vm } of marked) {
      await vms.unmarkMaintenance(vm).catch((error: unknown) => errors.push(`${node}: ${messageOf(error)}`));
    }
    if (errors.length > 0) {
      const hint = "first move or delete the VMs of a host that is offline: docs/lost-nodes.md#a-host-is-lost";
      throw new Error([`some VMs are still marked; ${hint}`, ...errors].join("\n"));
    }
    const clusters = [...new Set(marked.map(({ cluster }) => cluster))];
    return { host, abandoned: marked.map(({ node }) => node), clusters };
  });
}
