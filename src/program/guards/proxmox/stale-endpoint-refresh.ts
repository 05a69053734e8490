/**
 * Finds the damage that `pulumi refresh` does to the state when it asks a host's former API endpoint. A refresh runs no
 * program, and the provider searches for a VM by its ID alone: it removes the VM from the state, or stores another VM
 * with that ID in its place. Pure functions.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmoxtf/resource/vm/vm.go (`vmRead`).
 */
import { correctionHint, orrery } from "../../../config/command-name.ts";
import { type ProxmoxServer, separation } from "../../../config/host-groups.ts";
import type { Deployed, DeployedNode, NodePlan } from "../../../model/facts.ts";
import type { Guest } from "../../plan/guards/proxmox/vm-id-conflicts.ts";

type Nodes = Pick<Deployed, "nodes">;

/** Returns the nodes whose stored VM is behind a different endpoint than their planned host, and so isn't theirs. */
export function misreadNodes({ nodes }: Nodes, server: ProxmoxServer): [string, DeployedNode][] {
  return [...nodes].filter(([, { vmName, host = "", plannedHost = "" }]) => {
    return vmName !== undefined && separation(server, [host, plannedHost]) !== undefined;
  });
}

/** Returns why neither `up` nor a destroy can use a state; undefined if they can. */
export function misreadProblem(stack: string, deployed: Nodes, server: ProxmoxServer): string | undefined {
  const found = misreadNodes(deployed, server).map(
    ([name, { vmId, vmName, host, plannedHost }]) =>
      `VM ${vmId} "${vmName}" on ${host} for that of ${name} on ${plannedHost}`,
  );
  if (found.length === 0) return undefined;
  return `a refresh at a former endpoint has mistaken ${found.join(", and ")}; ${correctionHint(stack)}`;
}

/**
 * Returns why VMs that have left the state cannot be created; undefined if they can.
 * @param silent hosts whose endpoints are down
 */
export function unseenVmProblem(planned: readonly NodePlan[], { nodes }: Nodes, silent: string[]): string | undefined {
  const problems = planned.flatMap(({ name }) => {
    const host = nodes.get(name)?.formerVm?.host;
    if (host === undefined || !silent.includes(host)) return [];
    return (
      `cannot create the VM of ${name}, because it can still exist on ${host}, whose endpoint does not answer; ` +
      `wait until it is back, or if it is lost for good, run \`${orrery(`forget-host ${host}`)}\` and remove it from proxmox.hosts`
    );
  });
  return problems.length > 0 ? problems.join("\n") : undefined;
}

/**
 * Returns warnings for VMs that exist although they have left the state. When `up` creates the resource, the provider
 * adopts the existing VM.
 * Source: github.com/bpg/terraform-provider-proxmox, v0.111.1: proxmox/nodes/vms/vms.go (`CreateVM`).
 */
export function droppedVmWarnings({ nodes }: Nodes, guests: readonly Guest[]): string[] {
  return guests
    .filter(({ name, vmId }) => nodes.get(name)?.formerVm?.vmId === vmId)
    .map(
      ({ name, vmId, host }) =>
        `VM ${vmId} of ${name} exists on ${host}, but not in the state; \`up\` records it again; if you remove the node or destroy the cluster before that, delete the VM yourself`,
    );
}
