/**
 * Reports guests that have the VM ID that owns the volumes of proxmox-csi (`ownerId`). Deleting such a guest in Proxmox
 * VE can delete all those volumes.
 */
import type { AddonPlan, ClusterFacts } from "../../../../addons/addon.ts";
import type { ClusterConfig } from "../../../../config/index.ts";
import type { Problem } from "../../../../config/problems.ts";
import type { Decision } from "../../../../model/decisions.ts";
import type { Deployed } from "../../../../model/facts.ts";
import { lostGrantHint, volumeOwnerId as ownerId, placeholderName } from "../../../../proxmox/pod-volumes.ts";
import { unlessAccepted } from "../accepted-risks.ts";
import type { Guest } from "../proxmox/vm-id-conflicts.ts";

interface Planned {
  facts: ClusterFacts;
  addons: readonly AddonPlan[];
  managed?: readonly { addons: readonly AddonPlan[] }[];
}

const danger = `has the VM ID ${ownerId}, so its deletion can delete all volumes of proxmox-csi`;
const byHand =
  'only delete the original by hand, without "Destroy unreferenced disks", and while it has no volume of a pod';

/**
 * Reports a node that has the VM ID `ownerId`. If its VM already exists, that only warns: Orrery can delete it safely.
 */
export function volumeOwnerHazards(
  plan: Planned,
  deployed?: Deployed,
): { problem: Problem; isNew: boolean; onlyWarns: true }[] {
  const node = plan.facts.nodes.find(({ vm }) => vm?.vmId === ownerId);
  if (!node || !hasPodVolumes(plan)) return [];
  const isNew = deployed !== undefined && !node.isKept && deployed.nodes.get(node.name)?.vmId !== ownerId;
  const hint = isNew
    ? "choose another vmId"
    : "if the VM exists, run `up` once before you remove the node, so that its removal keeps them; otherwise, choose another vmId";
  return [{ problem: { path: "", message: `${node.name} ${danger}`, hint }, isNew, onlyWarns: true }];
}

/** Warns if this run removes the node with the ID. */
export function volumeOwnerWarnings(plan: Planned, deployed: Deployed): string[] {
  const isRemoved = isNode(deployed) && volumeOwnerHazards(plan).length === 0;
  return isRemoved && hasPodVolumes(plan) ? [`the node with the VM ID ${ownerId} is removed; ${lostGrantHint()}`] : [];
}

/** If a guest outside this cluster has the VM ID, asks the user to fix or accept that risk before `up` continues. */
export function volumeOwnerDecisions(
  plan: Planned & { config: ClusterConfig },
  deployed: Deployed | undefined,
  guests: readonly Guest[],
): Decision[] {
  // Ignore the empty VM with which Orrery reserves the ID. Also ignore a VM without a name, which can be that one: a
  // host that is down reports no names, and repairs must not wait for it.
  const canBePlaceholder = ({ kind, name }: Guest): boolean => kind === "VM" && [placeholderName, ""].includes(name);
  const guest = guests.find((each) => each.vmId === ownerId && !canBePlaceholder(each));
  if (!guest || !deployed || !hasPodVolumes(plan) || isNode(deployed) || volumeOwnerHazards(plan).length > 0) return [];
  const risk = `the ${guest.kind} "${guest.name}" on host ${guest.host} ${danger}`;
  return unlessAccepted(plan.config, `vm-${ownerId}`, risk, `clone it to another ID; ${byHand}; ${lostGrantHint()}`);
}

function isNode({ nodes }: Deployed): boolean {
  return [...nodes.values()].some(({ vmId }) => vmId === ownerId);
}

export function hasPodVolumes({ addons, managed = [] }: Planned): boolean {
  return [...addons, ...managed.flatMap((cluster) => cluster.addons)].some(({ name }) => name === "proxmox-csi");
}
