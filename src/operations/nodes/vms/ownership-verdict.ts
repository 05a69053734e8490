/** Decides whether Pulumi may create, change or delete a resource, given who owns the guest with its VM ID. */
import { correctionHint } from "../../../config/command-name.ts";
import { hintedStack } from "../../../config/hint-context.ts";
import { types } from "../../../model/resource-types.ts";
import { allowed, refused, refusedIf, unknown, type Verdict } from "../../../model/verdict.ts";
import { describeGuest, foreignGuestIn } from "../../../proxmox/vms/vm-ownership.ts";
import { type OwnedVm, unprovenProblem } from "../../observed/owned-vms.ts";

export type Verb = "created" | "changed" | "deleted";

/**
 * Allows a step on our own VM, and on an unused ID. Refuses it if another guest has the ID, or if it would create a
 * second VM for a node.
 * @param type of the resource: the VM, a part of its firewall, or its HA resource
 */
export function stepVerdict(vm: OwnedVm, type: string, verb: Verb): Verdict {
  const { claim, ownership } = vm;
  const { name, vmId } = claim;
  const isVm = type === types.vm;
  const createsVm = isVm && verb === "created";
  const refusal = `the ${isVm ? "VM" : type === types.haResource ? "HA resource" : "firewall"} of ${name} was not ${verb}`;
  if (ownership.kind === "own") return allowed;
  if (ownership.kind === "unproven") return refusedIf(unprovenProblem(vm, verb === "deleted" ? verb : "changed"));
  if (ownership.kind === "unknown") {
    // Allow the creation for a new node. At the start of the run, the ID was free in the Pulumi provider's own list of
    // guests, and a new node cannot already have another VM.
    if (createsVm && claim.isNew && !ownership.guest) return allowed;
    return unknown(`${refusal}, because VM ${vmId} cannot be identified: ${ownership.reason}`);
  }
  const hint = correctionHint(hintedStack());
  const other = foreignGuestIn(ownership);
  if (other) return refused(`${refusal}, because its ID ${vmId} is used by ${describeGuest(other)}; ${hint}`);
  if (!createsVm || ownership.kind === "lost") return allowed;
  return refused(`${refusal}, because it would be a twin of VM ${ownership.guest.vmId}; ${hint}`);
}
