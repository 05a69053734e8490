import type { Observation } from "../../../model/observation.ts";
import { managementIdOf } from "../../../model/reserved-vm-ids.ts";
import { gapIn, type Inventory } from "../../../proxmox/vms/vm-inventory.ts";
import type { ManagedRemains } from "../../backups/cli/recovering.ts";
import { downstreamRoleOf } from "../operations/vm-roles.ts";

/**
 * Returns what is left of the downstream clusters of a management cluster, including those of tenants.
 * @param id of the management cluster; undefined if its settings are not readable
 */
export function downstreamRemains(
  listed: Observation<Inventory>,
  clusters: readonly string[],
  id: number | undefined,
): ManagedRemains {
  if (!listed.isKnown) return { downstreamDoubt: listed.reason };
  const prefixes = clusters.flatMap((name) => [`${name}-control-plane-`, `${name}-workers-`]);
  const vms = listed.value.guests.filter((vm) =>
    id !== undefined && downstreamRoleOf(vm)
      ? managementIdOf(vm.vmId) === id
      : prefixes.some((prefix) => vm.name?.startsWith(prefix)),
  );
  return {
    hasDownstreamVms: vms.length > 0,
    stoppedDownstreamVms: vms.flatMap(({ name, vmId, status }) => (status === "running" ? [] : (name ?? `VM ${vmId}`))),
    downstreamDoubt: gapIn(listed.value),
  };
}
