/**
 * Decides what a run does about VMs that are no longer at their ID. If a resource in the state has the ID of another
 * guest, the program refuses the run. `orrery up` first corrects such a state. Pure functions.
 */

import { correctionHint, needsRealCluster, orrery, qm, stackFileCommand } from "../../../config/command-name.ts";
import { describeSetting } from "../../../model/answers.ts";
import { removalSteps } from "../../../model/removal-hints.ts";
import type { OwnedVm } from "../../../operations/observed/owned-vms.ts";
import type { StackClaim, WantedVm } from "../../../operations/observed/vm-claims.ts";
import type { ConfiguredGuest } from "../../../proxmox/vms/guest-configs.ts";
import { isSameVm } from "../../../proxmox/vms/vm-inventory.ts";
import { copiesOf, describeGuest, foreignGuestIn, type IdentifiedVms } from "../../../proxmox/vms/vm-ownership.ts";

export type VmDecision =
  | { action: "keep" }
  /** The stack file must change first. `isTaken`: another guest has the VM ID of a resource in the state. */
  | { action: "refuse"; problem: string; isTaken: boolean }
  /** The resources must leave the state, without a request to Proxmox VE. */
  | { action: "drop"; finding: string }
  /** The resources must get the ID of the restored VM. */
  | { action: "adopt"; finding: string; guest: ConfiguredGuest };

/**
 * Decides what a run does about a node's VM, from who owns its ID now.
 * @param isDestroy whether no VM is created, so that the stack file does not matter
 */
export function decideVm({ claim, ownership }: OwnedVm<StackClaim>, stack: string, isDestroy: boolean): VmDecision {
  if (claim.isNew) return { action: "keep" };
  if (ownership.kind === "own") {
    const { guest, rival } = ownership;
    if (!rival || isDestroy || !claim.wanted) return { action: "keep" };
    const adoption = `delete VM ${guest.vmId} and set ${overridesFor(claim, claim.wanted, rival)}`;
    const problem = `VM ${rival.vmId} on ${rival.host} is a copy of ${claim.name}, whose VM ${guest.vmId} still exists, and only one of them can run; stop the copy, or to adopt it and lose the disks of the original, ${adoption}`;
    return { action: "refuse", problem, isTaken: false };
  }
  if (ownership.kind === "unknown" || ownership.kind === "unproven") return { action: "keep" };
  const { name, vmId, urns } = claim;
  const wanted = isDestroy ? undefined : claim.wanted;
  const other = foreignGuestIn(ownership);
  const taken = other && `the VM ID of ${name} is now used by ${describeGuest(other)}`;
  const isTaken = other !== undefined && urns.length > 0;
  const refuse = (problem: string): VmDecision => ({ action: "refuse", problem, isTaken });
  // Drop the resources from the state instead of deleting them. Deleting a missing VM deletes all volumes with its ID,
  // which a VM that was renumbered by hand still uses.
  const leave = (finding: string | undefined): VmDecision =>
    finding !== undefined && urns.length > 0 ? { action: "drop", finding } : { action: "keep" };

  if (ownership.kind === "lost") {
    if (!other || wanted?.vmId !== vmId) return leave(taken);
    const ways = `set \`overrides.${wanted.key}.vmId\` to an unused ID, or ${removalWay(wanted)}`;
    return refuse(`${taken}, so the node's own VM is lost; to leave that guest alone, ${ways}`);
  }
  const { guest } = ownership;
  const place = `VM ${guest.vmId} on ${guest.host}`;
  if (ownership.kind === "copied") {
    const copy = `${place} is a clone or a backup of ${name} with a new identity`;
    if (!wanted) return leave(`${copy}, so it stays`);
    // The user must stop the VM first. On a running VM, a new MAC address unplugs the NIC, which fails without the
    // guest's help.
    const confirm = [`stop it, run \`${identityCommand(claim, wanted, guest)}\` on ${guest.host}, start it`];
    if (guest.vmId !== wanted.vmId) confirm.push(`set ${overridesFor(claim, wanted, guest)}`);
    return refuse(
      `the VM of ${name} no longer exists, but ${copy}; if it is the node, ${poolStep(wanted, guest)}${confirm.join(", and ")}; otherwise, ${removalWay(wanted)}`,
    );
  }
  const finding = `the VM of ${name} was restored as ${place}`;
  const isAdopted = wanted ? wanted.vmId === guest.vmId : claim.template !== undefined;
  if (wanted && !isAdopted) {
    const adoption = `${poolStep(wanted, guest)}set ${overridesFor(claim, wanted, guest)} and run ${stackFileCommand(`up ${stack}`, stack)}`;
    return refuse(
      `${finding}, and a new one would have the same addresses; to adopt it, ${adoption}; otherwise, ${removalWay(wanted)}`,
    );
  }
  if (!isAdopted) return leave(`${finding}, which stays; delete it yourself, or it can join the cluster again`);
  if (urns.length === 0) return { action: "keep" };
  // If the VM was restored behind another API endpoint, drop the resources: that endpoint has its own Pulumi provider,
  // which takes the existing VM over when it creates the resource.
  const isSameEndpoint = isSameVm(guest, { vmId: guest.vmId, host: claim.host });
  return isSameEndpoint ? { action: "adopt", finding, guest } : { action: "drop", finding };
}

/** Returns why neither `up` nor a destroy can use a state; undefined if they can. */
export function reusedIdProblem(decisions: readonly VmDecision[], stack: string): string | undefined {
  const destroy = `to delete the cluster, run \`${orrery(`destroy ${stack}`)}\``;
  const problems = decisions.flatMap((decision) => {
    if (decision.action === "refuse") return decision.isTaken ? `${decision.problem}; ${destroy}` : [];
    if (decision.action === "keep") return [];
    return `${decision.finding}; ${correctionHint(stack)}; ${destroy}`;
  });
  return problems.length > 0 ? problems.join("\n") : undefined;
}

/** Returns why `up` would create a VM that conflicts with an existing one; undefined if it would not. */
export function twinProblem(decisions: readonly VmDecision[]): string | undefined {
  const problems = new Set(decisions.flatMap((each) => (each.action === "refuse" ? each.problem : [])));
  return problems.size > 0 ? [...problems].join("\n") : undefined;
}

/** Returns a warning for each running VM that was cloned or restored from a node's VM. */
export function copyWarnings({ claim, ownership }: OwnedVm, seen: IdentifiedVms): string[] {
  const copies = ownership.kind === "own" ? copiesOf(claim, ownership.guest, seen) : [];
  return copies
    .filter(({ status }) => status === "running")
    .map(
      (guest) =>
        `VM ${guest.vmId} "${guest.name}" on ${guest.host} is a running copy of ${claim.name}, with its keys and its address; stop it with \`${qm()} stop ${guest.vmId}\``,
    );
}

function removalWay({ role }: WantedVm): string {
  return role === "controlplane" ? removalSteps(role) : "remove the node from the stack file";
}

/**
 * Returns the step that adds a restored VM to the resource pool. Such a VM is in no pool, and the token can only change
 * the VMs in its own pool.
 */
function poolStep({ pool }: WantedVm, guest: ConfiguredGuest): string {
  return pool && !guest.pool
    ? `add it to the pool (\`${needsRealCluster(`pveum pool modify ${pool} --vms ${guest.vmId}`)}\`), `
    : "";
}

function overridesFor({ host }: StackClaim, { key }: WantedVm, guest: ConfiguredGuest): string {
  const id = describeSetting(`overrides.${key}.vmId`, guest.vmId);
  return guest.host === host ? id : `\`host: ${guest.host}\` and ${id}`;
}

/**
 * Returns the command that gives a clone the node's MAC address and UUID. Talos selects its NIC by the MAC address, and
 * derives the key for `diskEncryption: nodeID` from the UUID.
 */
function identityCommand(
  { record }: StackClaim,
  { macAddress }: WantedVm,
  { vmId, config = {} }: ConfiguredGuest,
): string {
  const net0 = String(config.net0).replace(/=(?:[\da-f]{2}:){5}[\da-f]{2}/i, `=${macAddress.toUpperCase()}`);
  const others = String(config.smbios1 ?? "")
    .split(",")
    .filter((option) => option && !option.startsWith("uuid="));
  const smbios = record?.uuid ? ` --smbios1 ${[`uuid=${record.uuid}`, ...others].join()}` : "";
  return needsRealCluster(`qm set ${vmId}${smbios}${config.net0 === undefined ? "" : ` --net0 ${net0}`}`);
}
