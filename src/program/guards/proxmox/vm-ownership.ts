/**
 * Compares a cluster's VMs in Proxmox VE with their records: the identities, such as UUIDs, that the state stores for
 * them.
 */

import { RunError } from "@pulumi/pulumi";
import type { Deployed } from "../../../model/facts.ts";
import { enforceFindings, refusals } from "../../../model/findings.ts";
import { enforceOnPlan } from "../../../operations/guards/plan-verdicts.ts";
import { sendReport } from "../../../operations/hooks/hooks.ts";
import type { OwnVms } from "../../../operations/nodes/vms/own-vms.ts";
import type { OwnedVm } from "../../../operations/observed/owned-vms.ts";
import type { StackClaim } from "../../../operations/observed/vm-claims.ts";
import { type PlannedVm, recordsAtStart } from "../../../operations/observed/vm-records.ts";
import { deviceEntries } from "../../../proxmox/vms/host-devices.ts";
import { templateDisk } from "../../../proxmox/vms/template-disk.ts";
import { hostDevices } from "../../../proxmox/vms/vm-arguments.ts";
import type { ClusterPlan } from "../../plan/plan.ts";
import { featureChecks } from "../feature-checks.ts";
import { earlierClusterProblem } from "../outdated-state.ts";
import { decideVm, reusedIdProblem, twinProblem } from "./reused-vms.ts";

type Owned = readonly OwnedVm<StackClaim>[];

/**
 * Refuses a run whose VMs were lost, cloned or restored under another ID.
 * @throws RunError if a resource in the state has another guest's ID, or if `up` would create a second VM for a node
 */
export async function guardLostVms(stack: string, deployed: Deployed, owned: Owned, isDestroy: boolean): Promise<void> {
  const decisions = owned.map((vm) => decideVm(vm, stack, isDestroy));
  if (decisions.some(({ action }) => action !== "keep"))
    enforceFindings("state", refusals(await earlierClusterProblem(deployed, stack)), RunError);
  enforceFindings("reused-vms", refusals(reusedIdProblem(decisions, stack)), RunError);
  await enforceOnPlan(stack, "lost-vms", refusals(twinProblem(decisions)));
}

/** Adds the VM records as of the start of this run to `deployed`. The guards use them, and the run stores them. */
export function withVmRecords<T extends Deployed>(deployed: T, ownVms: OwnVms, owned: Owned, plan: ClusterPlan): T {
  const planned = plannedVms(plan);
  const vmRecords = recordsAtStart(deployed, owned, planned);
  ownVms.begin(vmRecords, planned, owned);
  if (vmRecords.revision === 0) return deployed;
  // Changed records change no resource, so tell `orrery up` not to end after its preview.
  if (vmRecords !== deployed.vmRecords) sendReport({ kind: "outdated-records" });
  return { ...deployed, vmRecords };
}

/** Returns the VMs in the state that the plan no longer has. */
export function removedVms(owned: Owned, plan: ClusterPlan): Owned {
  const planned = plannedVms(plan);
  return owned.filter(({ claim }) => claim.isStored && !planned.has(claim.name));
}

function plannedVms(plan: ClusterPlan): Map<string, PlannedVm> {
  const { facts } = plan;
  const nodes = facts.nodes.flatMap((node): [string, PlannedVm][] =>
    node.vm ? [[node.name, { ...node.vm, devices: deviceEntries(hostDevices(node)) }]] : [],
  );
  const ofFeatures = featureChecks().flatMap((feature) => feature.templates?.(plan) ?? []);
  const templates = ofFeatures.map(({ name, host, storage }): [string, PlannedVm] => [
    `${facts.name}-template-${name}`,
    { disks: [{ ...templateDisk, storage }], fixedHost: host },
  ]);
  return new Map([...nodes, ...templates]);
}
