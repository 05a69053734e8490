/**
 * Decides whether a change leaves a PVC without a node that matches the affinity of its volume. The data survives that,
 * so no hint advises deleting it. Pure functions.
 */

import { rolloutSetting } from "../../config/rollout.ts";
import { describeSetting } from "../../model/answers.ts";
import type { Finding } from "../../model/findings.ts";
import { controlPlaneTaint } from "../../model/scheduling.ts";
import { canUse, describePlace, type LabeledNode, type RestrictedVolume } from "../observed/storage/volume-affinity.ts";
import { misfitFindings } from "./storage-fit.ts";

export interface ServingNode extends LabeledNode {
  /** Keys of the taints that keep pods away. */
  taints: readonly string[];
  isReady: boolean;
}

interface NodeChange {
  before: readonly ServingNode[];
  /** Returns the nodes after the change. If another tool chooses which nodes go, assumes the worst for this volume. */
  after: (volume: RestrictedVolume) => readonly ServingNode[];
  /** `rollout.trustedVolumeDrivers`. @default none */
  trustedVolumeDrivers?: readonly string[];
  /** Whether the stack file explicitly keeps pods off the control plane nodes. @default false */
  isReserved?: boolean;
}

export const strandedGuide = "docs/volumes.md#volumes-on-one-host";

/** The tolerations of pods are unknown, so nodes are ranked by how likely a pod can run there. */
const rank = { open: 0, tainted: 1, controlPlane: 2, none: 3 };

function bestRank(nodes: readonly ServingNode[]): number {
  const rankOf = ({ isReady, taints }: ServingNode): number => {
    if (!isReady) return rank.none;
    if (taints.includes(controlPlaneTaint)) return rank.controlPlane;
    return taints.length > 0 ? rank.tainted : rank.open;
  };
  return Math.min(rank.none, ...nodes.map(rankOf));
}

/** Refuses a change that removes or taints the last node that can use a volume. Only warns if no node could before. */
export function strandedVolumes(volumes: readonly RestrictedVolume[], change: NodeChange): Finding[] {
  return misfitFindings(volumes.flatMap((volume) => findingOf(volume, change) ?? []));
}

function findingOf(volume: RestrictedVolume, change: NodeChange) {
  const { label, driver, affinity } = volume;
  const { trustedVolumeDrivers: trusted = [], isReserved = false } = change;
  const nodes = change.after(volume);
  const before = change.before.filter((node) => canUse(node, affinity));
  const after = nodes.filter((node) => canUse(node, affinity));
  const [was, is] = [bestRank(before), bestRank(after)];
  // Report nothing if the affinity excludes no better node, or if the change leaves a usable node that is no worse.
  if (is <= bestRank(nodes) || (is <= was && is < rank.none)) return undefined;
  const place = describePlace(affinity);
  const finding = (before: string, after: string, isRefused = false) => ({
    before,
    volumes: [label],
    after,
    isRefused,
  });
  if (after.length > 0 && is === rank.none) {
    const names = after.map(({ name }) => name).join(", ");
    return finding(
      `without ${names}, no node can use the volumes of`,
      `they require a node ${place}: ${strandedGuide}`,
    );
  }
  if (was === rank.none)
    return finding("no node can use the volumes of", `keep the PVCs, and add a node ${place}: ${strandedGuide}`);
  const lost = before.filter((node) => bestRank([node]) === was).map(({ name }) => name);
  const isClosed = is === rank.controlPlane && after.some(({ name }) => lost.includes(name));
  const left = is === rank.none ? "no node" : "only nodes with taints";
  const start = `${left} could use the volumes of`;
  const ways = `they require a node ${place}, such as ${lost.sort().join(", ")}, so ${isClosed ? `set ${describeSetting("machine.scheduleOnControlPlanes", true)}` : "keep one there"} or add another`;
  const isAccepted =
    is === rank.tainted || (isClosed && isReserved) || trusted.some((each) => [driver, "*"].includes(each));
  if (isAccepted) return finding(start, `${ways}: ${strandedGuide}`);
  const override = `to continue anyway if their data is not on a node, add ${driver} to ${rolloutSetting("trustedVolumeDrivers")}`;
  return finding(start, `${ways}; ${override}: ${strandedGuide}`, true);
}
