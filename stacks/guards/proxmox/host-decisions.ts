/** The open decisions that only Proxmox VE can reveal. */
import { needsRealCluster } from "../../../config/command-name.ts";
import { type Client, clientOf } from "../../../machines/proxmox/group-access.ts";
import { placeholderCommand, unreservedRisk, volumeOwnerId } from "../../../machines/proxmox/pod-volumes.ts";
import type { Decision } from "../../../model/decisions.ts";
import { messageOf } from "../../../model/message.ts";
import { hasStatus } from "../../../model/request-error.ts";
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
 * Orrery's token cannot reserve the ID, because it only creates VMs in its pool.
 * Source: github.com/proxmox/pve-manager: PVE/API2/Cluster.pm (`nextid` needs no privilege, and fails for a used ID).
 */
async function freeVmIdDecisions(api: Client, plan: ClusterPlan, warn: Warn): Promise<Decision[]> {
  const vms = plan.facts.nodes.flatMap(({ vm }) => vm ?? []);
  const fix = `run \`${needsRealCluster(placeholderCommand)}\` on ${vms[0]?.host ?? "a host"}`;
  const decisions = unlessAccepted(plan.config, `vm-${volumeOwnerId}-free`, unreservedRisk, fix);
  if (decisions.length === 0 || !hasPodVolumes(plan) || vms.some(({ vmId }) => vmId === volumeOwnerId)) return [];
  try {
    await clientOf(api, vms[0]?.host).call("GET", `/cluster/nextid?vmid=${volumeOwnerId}`);
    return decisions;
  } catch (error) {
    if (!hasStatus(error, 400))
      warn(`cannot check whether the VM ID ${volumeOwnerId} is reserved for proxmox-csi: ${messageOf(error)}`);
    return [];
  }
}
