/** Reads what a cluster finds outside of its own stack: the outputs of `shared`, and the guests on the hosts. */

import { RunError, type StackReference } from "@pulumi/pulumi";
import type { StackFiles } from "../../config/index.ts";
import type { SharedFacts } from "../../model/facts.ts";
import { enforceFindings, refusals } from "../../model/findings.ts";
import { observe } from "../../model/observation.ts";
import type { Observed } from "../../model/observed.ts";
import type { OwnedVm } from "../../operations/observed/owned-vms.ts";
import type { StackClaim } from "../../operations/observed/vm-claims.ts";
import { ProxmoxApi } from "../../proxmox/api.ts";
import { readInventory, silentHost } from "../../proxmox/vms/vm-inventory.ts";
import { misreadProblem } from "../guards/proxmox/stale-endpoint-refresh.ts";
import { type Guest, hasVms, vmsOf } from "../plan/guards/proxmox/vm-id-conflicts.ts";
import { hiddenVms, listGuests, withNodes } from "../read/guests.ts";
import { withLiveVms } from "../read/live-vms.ts";
import { withRecordedDisks, withRefreshedVms } from "../read/refreshed-vms.ts";
import { readShared, requireSharedStack, sharedReference } from "../read/shared-facts.ts";
import { outputsAfterShared, reviewsPendingReleases } from "./pending-release.ts";
import type { ClusterRun } from "./run.ts";

export interface StackInputs {
  /** Outputs of the stack `shared`; in a preview, they can include the edits that `shared` will deploy first. */
  available: SharedFacts;
  guests: Guest[];
  /** For each VM that the stack expects, whether the VM with that ID belongs to this stack. */
  owned: OwnedVm<StackClaim>[];
  /** The deployed cluster, with what Proxmox VE currently reports about its VMs, such as their hosts. */
  deployed: Observed;
}

/** @throws RunError if the state has a VM that does not belong to the cluster */
export async function readStackInputs(
  stack: string,
  files: StackFiles,
  { deployed, groups, ownVms, caller }: Pick<ClusterRun, "deployed" | "groups" | "ownVms" | "caller">,
): Promise<StackInputs & { reference: StackReference }> {
  const { afterShared, afterRefresh, correctsState } = caller;
  enforceFindings("misread-vms", refusals(misreadProblem(stack, deployed, files.shared.proxmox)), RunError);
  const usesHosts = hasVms(files.clusters[stack], stack) || vmsOf(deployed).length > 0;
  // Only check that the stack `shared` exists for a new cluster, because reading a state takes time.
  if (!afterShared && deployed.nodes.size === 0) await requireSharedStack();
  const reference = sharedReference();
  const [outputs, listed] = await Promise.all([
    readShared(afterShared ? { releases: {}, images: {} } : undefined, reference),
    usesHosts ? listGuests(groups, deployed.nodes) : [],
  ]);
  const api = new ProxmoxApi(files.shared.proxmox);
  const isListed = (host = "") => listed.some((guest) => api.of(guest.host) === api.of(host));
  const unlisted = new Map([...deployed.nodes].filter(([, { host }]) => !isListed(host)));
  const hasClaims = ownVms.claims.some(({ isNew, vmId }) => !isNew || listed.some((guest) => guest.vmId === vmId));
  const inventory = hasClaims ? await observe(() => readInventory(api)) : undefined;
  const { owned = [], seen } = inventory ? await ownVms.observe(inventory) : {};
  const guests = [...withNodes(listed, ownVms.claims, seen), ...(await hiddenVms(api, { nodes: unlisted }))];
  const silent = groups.flatMap(({ hosts, silence }) =>
    silence ? hosts.map((host) => silentHost(host, silence)) : [],
  );
  const live = withLiveVms(deployed, listed, Object.keys(files.shared.proxmox.hosts), seen, silent);
  const isPending = afterShared || (!correctsState && reviewsPendingReleases(stack, files, outputs));
  const available = isPending ? outputsAfterShared(outputs, files.shared) : outputs;
  return {
    reference,
    available,
    guests,
    owned,
    deployed: withRecordedDisks(afterRefresh ? withRefreshedVms(live, owned) : live, owned),
  };
}
