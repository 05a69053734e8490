/**
 * Asks Proxmox VE for the open decisions that the stack file alone does not show. An open decision is a risk that the
 * user must either fix, or accept in `acceptRisks`.
 */
import { needsRealCluster } from "../../../config/command-name.ts";
import type { Decision } from "../../../model/decisions.ts";
import { messageOf } from "../../../model/message.ts";
import { type Client, clientOf } from "../../../proxmox/group-access.ts";
import { placeholderCommand, unreservedRisk, volumeOwnerId } from "../../../proxmox/pod-volumes.ts";
import { vmIdStatus } from "../../../proxmox/vms/vm-id-status.ts";
import type { ClusterPlan } from "../../plan/cluster-plan.ts";
import { unlessAccepted } from "../../plan/guards/accepted-risks.ts";
import { hasPodVolumes } from "../../plan/guards/storage/csi-vm-id.ts";
import { ownTokenDecisions, storageDecisions } from "./storage-reach.ts";

type Warn = (text: string) => void;

export async function hostDecisions(api: Client, plan: ClusterPlan, warn: Warn): Promise<Decision[]> {
  const finders = [storageDecisions, ownTokenDecisions, freeVmIdDecisions];
  return (await Promise.all(finders.map((find) => find(api, plan, warn)))).flat();
}

/**
 * Returns a decision if the VM ID that owns proxmox-csi's volumes is still free. Orrery's token can't reserve the ID,
 * because it only creates VMs in its pool. The user reserves it by creating an empty placeholder VM. If the ID is
 * outside the range that Proxmox VE allows, no guest can get it, so there is nothing to decide.
 */
async function freeVmIdDecisions(api: Client, plan: ClusterPlan, warn: Warn): Promise<Decision[]> {
  const vms = plan.facts.nodes.flatMap(({ vm }) => vm ?? []);
  const fix = `run \`${needsRealCluster(placeholderCommand)}\` on ${vms[0]?.host ?? "a host"}`;
  const decisions = unlessAccepted(plan.config, `vm-${volumeOwnerId}-free`, unreservedRisk, fix);
  if (decisions.length === 0 || !hasPodVolumes(plan) || vms.some(({ vmId }) => vmId === volumeOwnerId)) return [];
  try {
    const { kind } = await vmIdStatus(clientOf(api, vms[0]?.host), volumeOwnerId);
    return kind === "free" ? decisions : [];
  } catch (error) {
    warn(`cannot check whether the VM ID ${volumeOwnerId} is reserved for proxmox-csi: ${messageOf(error)}`);
    return [];
  }
}
