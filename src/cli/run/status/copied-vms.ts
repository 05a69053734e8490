/** Reads the VMs of a stack, and warns about those that are not where the state has them, and about running copies of nodes. */

import { correctionHint } from "../../../config/command-name.ts";
import type { Deployed } from "../../../model/facts.ts";
import { type Observation, observe } from "../../../model/observation.ts";
import type { OwnedVm } from "../../../operations/observed/owned-vms.ts";
import { foreignText } from "../../../operations/observed/platform/foreign-text.ts";
import { type StackClaim, stackClaims, wantedVms } from "../../../operations/observed/vm-claims.ts";
import { earlierClusterProblem } from "../../../program/guards/outdated-state.ts";
import { copyWarnings, decideVm } from "../../../program/guards/proxmox/reused-vms.ts";
import { lacksAccess } from "../../../proxmox/connection.ts";
import { GuestConfigs } from "../../../proxmox/vms/guest-configs.ts";
import { identifyWith } from "../../../proxmox/vms/identify-vms.ts";
import { type ListedGuest, readInventory } from "../../../proxmox/vms/vm-inventory.ts";
import { type IdentifiedVms, ownershipOf } from "../../../proxmox/vms/vm-ownership.ts";
import { proxmoxOf } from "../../engine/proxmox.ts";
import type { StackRun } from "../stack-run.ts";

/** The VMs of a stack. They are unknown without credentials for Proxmox VE, which `status` does not require. */
export type StackVms = Observation<{ owned: OwnedVm<StackClaim>[]; seen: IdentifiedVms }>;

export async function readStackVms({ stack, context }: StackRun, deployed: Deployed): Promise<StackVms> {
  const { shared, clusters } = context.selection.files;
  const claims = stackClaims(deployed, wantedVms(clusters[stack], stack, deployed, shared.proxmox.pool)).filter(
    ({ isNew }) => !isNew,
  );
  return observe(async () => {
    if (claims.length === 0) return { owned: [], seen: { hosts: [], guests: [], hiddenIds: new Map() } };
    const api = await proxmoxOf(context.engine, stack, shared.proxmox);
    const configs = new GuestConfigs(api, await readInventory(api));
    // Skips the nodes of other clusters, or a site with many clusters would read each VM once for each of them.
    const mayBeCopy = ({ status, name = "", tags }: ListedGuest): boolean =>
      status === "running" &&
      (!tags.includes("talos") || deployed.clusterNames.some((each) => tags.includes(each) || name.includes(each)));
    const seen = await identifyWith(api, claims, configs, mayBeCopy);
    return { seen, owned: claims.map((claim) => ({ claim, ownership: ownershipOf(claim, seen) })) };
  });
}

export async function reportCopiedVms({ stack, outcome }: StackRun, deployed: Deployed, vms: StackVms): Promise<void> {
  if (!vms.isKnown) {
    if (!lacksAccess(vms.cause))
      outcome.warnings.push(`cannot check the VMs in Proxmox VE: ${foreignText().line(vms.reason)}`);
    return;
  }
  const { owned, seen } = vms.value;
  const problems = owned.flatMap((vm) => {
    const decision = decideVm(vm, stack, false);
    if (decision.action === "keep") return [];
    return decision.action === "refuse" ? decision.problem : `${decision.finding}; ${correctionHint(stack)}`;
  });
  const earlier = problems.length > 0 ? await earlierClusterProblem(deployed, stack) : undefined;
  outcome.warnings.push(...new Set(earlier ? [earlier] : problems), ...owned.flatMap((vm) => copyWarnings(vm, seen)));
}
