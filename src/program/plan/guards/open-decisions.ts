/** Finds the risks for which a stack file must choose between the fix and accepting them. Pure functions. */
import type { StackFiles } from "../../../config/index.ts";
import { productionKeyDecisions } from "../../../features/backups/guards/backup-key.ts";
import {
  backupKeyDecisions,
  certificateDecisions,
  firewallDecisions,
  poolDecisions,
} from "../../../features/downstream/guards/access-decisions.ts";
import { withNewStorages } from "../../../features/downstream/guards/new-storages.ts";
import { neighborDecisions, volumeDecisions } from "../../../features/downstream/guards/shared-disks.ts";
import { secretDecisions } from "../../../features/downstream/guards/shared-secrets.ts";
import { type Decision, describeDecisions } from "../../../model/decisions.ts";
import type { MaybeObserved } from "../../../model/observed.ts";
import type { ClusterPlan } from "../cluster-plan.ts";
import { sharedImageDecisions } from "./addons/shared-images.ts";
import { hazardDecisions } from "./hazards.ts";
import { exitNodeDecisions } from "./network/exit-nodes.ts";
import type { Guest } from "./proxmox/vm-id-conflicts.ts";
import { cephSelectorDecisions } from "./storage/ceph-selectors.ts";
import { volumeOwnerDecisions } from "./storage/csi-vm-id.ts";
import { leakDecisions } from "./upgrades/known-leaks.ts";

type Clusters = StackFiles["clusters"];

/**
 * Returns nothing if the stack file has either answer, or if the cluster is not affected. While a decision is open, the
 * plan must keep what is deployed, because a recovery deploys it.
 * @param deployed without nodes for a new cluster; undefined if the state is unknown
 * @param clusters of the site, by stack
 */
type Finder = (
  plan: ClusterPlan,
  deployed: MaybeObserved | undefined,
  guests: readonly Guest[],
  clusters: Clusters,
) => Decision[];

const movingVolumes =
  (find: Finder): Finder =>
  (plan, ...more) =>
    find(plan, ...more).map((decision) => withNewStorages(decision, plan.shared));

const finders: Finder[] = [
  firewallDecisions,
  poolDecisions,
  certificateDecisions,
  movingVolumes(volumeDecisions),
  movingVolumes(neighborDecisions),
  secretDecisions,
  backupKeyDecisions,
  (plan, _deployed, _guests, clusters) => productionKeyDecisions(plan, clusters),
  addonDecisions,
  leakDecisions,
  hazardDecisions,
  sharedImageDecisions,
  volumeOwnerDecisions,
  cephSelectorDecisions,
  exitNodeDecisions,
];

export function openDecisions(
  plan: ClusterPlan,
  deployed: MaybeObserved | undefined,
  guests: readonly Guest[] = [],
  clusters: Clusters = {},
): Decision[] {
  return finders.flatMap((find) => find(plan, deployed, guests, clusters));
}

/** Downstream clusters that share an add-on's settings also share its decisions. */
function addonDecisions({ addons, downstream }: ClusterPlan): Decision[] {
  const all = [addons, ...Object.values(downstream?.addons ?? {})].flat().flatMap(({ decisions = [] }) => decisions);
  return [...new Map(all.map((decision) => [JSON.stringify(decision), decision])).values()];
}

/** Returns why `up` must not start; empty if nothing is open. */
export function decisionsProblem(stack: string, { decisions = [] }: Pick<ClusterPlan, "decisions"> = {}): string {
  return describeDecisions(stack, decisions);
}
