/** Finds VM IDs in the state that other guests have taken. The provider finds VMs by ID, so it would change or delete them. */
import type { ClusterConfig, Problem } from "../../../config/index.ts";
import { macAddressOf } from "../../../machines/nodes/node-identities.ts";
import { planMembers } from "../../../machines/nodes/node-members.ts";
import type { Client } from "../../../machines/proxmox/group-access.ts";
import { GuestConfigs } from "../../../machines/proxmox/vms/guest-configs.ts";
import { hasPlannedIdentity } from "../../../machines/proxmox/vms/planned-identity.ts";
import { isSameVm, readInventory } from "../../../machines/proxmox/vms/vm-inventory.ts";
import type { Deployed } from "../../../model/facts.ts";
import { storedClaims } from "../../../operations/observed/vm-claims.ts";

export async function reusedIdProblems(
  api: Client,
  deployed: Deployed,
  config: ClusterConfig | undefined,
  stack: string,
): Promise<Problem[]> {
  const members = config ? planMembers(config, config.name ?? stack, deployed.nodes).members : [];
  const claims = storedClaims(
    deployed,
    new Map(members.map((each) => [each.name, config ? macAddressOf(config, each) : ""])),
  );
  const inventory = claims.length > 0 ? await readInventory(api).catch(() => undefined) : undefined;
  if (!inventory) return [];
  const holders = inventory.guests.filter((guest) => claims.some((claim) => isSameVm(guest, claim)));
  const guests = await new GuestConfigs(api, inventory).read(holders);
  return claims.flatMap((claim): Problem | [] => {
    const guest = guests.find((each) => isSameVm(each, claim));
    if (!guest?.config || (guest.isVm && hasPlannedIdentity(claim, guest.config))) return [];
    const kind = guest.isVm ? "VM" : "container";
    return {
      path: "",
      value: claim.vmId,
      message: `the VM ID of ${claim.name} is now used by the ${kind} "${guest.name}" on host ${guest.host}`,
      hint: `give the ${kind} another VM ID, so that Pulumi does not change or delete it`,
    };
  });
}
