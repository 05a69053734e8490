/**
 * Finds the VM template that an interrupted run has created. Proxmox VE chooses its ID, so the state lacks it, and a
 * second template would stop Cluster API.
 */

import { types } from "../../model/resource-types.ts";
import type { ListedGuest } from "../../proxmox/vms/vm-inventory.ts";
import { type ExportedState, type PendingOperation, resourcesOf } from "../state/format.ts";

/** Gives each interrupted creation of a template the ID of the only unknown VM with its name, host and tags. */
export async function withTemplateIds(
  state: ExportedState,
  listGuests: () => Promise<ListedGuest[]>,
): Promise<ExportedState> {
  const pending = state.deployment?.pending_operations ?? [];
  if (!pending.some(createsTemplate)) return state;
  const known = resourcesOf(state).flatMap(({ type, id }) => (type === types.vm ? [id] : []));
  const guests = (await listGuests()).filter(({ vmId }) => !known.includes(String(vmId)));
  const withId = (operation: PendingOperation): PendingOperation => {
    const { name, nodeName, tags } = operation.resource.inputs ?? {};
    const [found, other] = guests.filter(
      (guest) => guest.name === name && guest.host === nodeName && guest.tags.toSorted().join() === String(tags),
    );
    if (!createsTemplate(operation) || !found || other) return operation;
    return { ...operation, resource: { ...operation.resource, id: String(found.vmId) } };
  };
  return { ...state, deployment: { ...state.deployment, pending_operations: pending.map(withId) } };
}

function createsTemplate({ type, resource }: PendingOperation): boolean {
  return type === "creating" && resource.type === types.vm && resource.inputs?.template === true;
}
