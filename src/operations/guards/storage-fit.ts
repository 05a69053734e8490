/**
 * Checks whether the planned or the running nodes are enough for all replicas of Longhorn and Ceph, and whether new
 * taints keep pods away from their data. Pure functions.
 */

import { isDeepStrictEqual } from "node:util";
import { describeSetting } from "../../model/answers.ts";
import { type Finding, refusals, warnings } from "../../model/findings.ts";
import { controlPlaneTaint } from "../../model/scheduling.ts";
import { truncateList } from "../../model/truncate-list.ts";
import type { Harm, Holding, Spread, StorageNode, Toleration } from "../observed/storage/volume-types.ts";

/** A node before and after a run. Its taints are listed by key, and only if they keep pods away. */
export interface FitNode {
  name: string;
  taints: readonly string[];
  /** Taints before the run; absent if the node has not joined Kubernetes yet. */
  currentTaints?: readonly string[];
  isOffline: boolean;
  /** False if it certainly has no disk except that of the system. */
  canHaveDevice: boolean;
  /** Failure zone of the node. @default the node's name */
  zone?: string;
}

/** The replica counts and tolerations of Longhorn or Ceph, as the Helm values of its add-on set them. */
export interface StorageLayout {
  /** As in {@link Holding.driver}. */
  driver: string;
  tolerations: readonly Toleration[];
  /** Number of copies, by the thing that the number applies to: `new volumes`, `the pool ceph-block`. */
  copies: Readonly<Record<string, number>>;
}

export interface FitPlan {
  nodes: readonly FitNode[];
  /** Planned layouts of the storage add-ons. Storage systems that are not listed keep their live layout. */
  storages: readonly (StorageLayout & { addon: string; before?: StorageLayout })[];
  /** Whether the run begins an upgrade whose reboots wait for the storage. */
  reboots: boolean;
}

/** Data that needs more nodes than it can get. */
export interface Shortage {
  /** Nodes that can have a copy. */
  places: string[];
  /** Whether too few copies are left for a reboot. */
  blocksReboots: boolean;
  /** The message's reason (`before`) and advice (`after`). The names of the volumes go between them. */
  before: string;
  after: string;
}

interface StorageMisfit extends Pick<Shortage, "before" | "after"> {
  isRefused: boolean;
  volumes: string[];
}

const guide = "docs/volumes.md#too-few-nodes";

/** Number of volumes that a message names. */
const named = 5;

/** Returns the refusals and warnings for a plan. @param holdings volumes and pools, with the nodes of their copies */
export function storageFit(holdings: readonly Holding[], plan: FitPlan): Finding[] {
  const misfits = holdings.flatMap((holding) => findingsOf(holding, plan));
  return [...warnings(...layoutWarnings(plan)), ...misfitFindings(misfits)];
}

export function misfitFindings(misfits: readonly StorageMisfit[]): Finding[] {
  return [
    ...refusals(...describeFindings(misfits.filter(({ isRefused }) => isRefused))),
    ...warnings(...describeFindings(misfits.filter(({ isRefused }) => !isRefused))),
  ];
}

export function unchangedNodes(nodes: readonly StorageNode[], offline: readonly string[]): FitNode[] {
  return nodes.map(({ name, taints, zone }) => {
    return { name, taints, currentTaints: taints, zone, isOffline: offline.includes(name), canHaveDevice: true };
  });
}

/**
 * Describes the shortage if a volume or pool needs more copies than there are nodes for; undefined otherwise.
 * @param layout the storage layout after the run. @default the live layout
 */
export function shortageOf(holding: Holding, nodes: readonly FitNode[], layout?: StorageLayout): Shortage | undefined {
  const { spread } = holding;
  if (!spread) return undefined;
  const possible = nodes.filter((node) => canHaveCopy(node, holding, spread, layout));
  const online = possible.filter(({ isOffline }) => !isOffline);
  const count = new Set(online.map(({ name, zone = name }) => (spread.byZone ? zone : name))).size;
  const wanted = layout?.copies[spread.subject] ?? spread.wanted;
  if (count >= wanted) return undefined;
  const offline = possible.flatMap(({ name, isOffline }) => (isOffline ? name : [])).join(", ");
  const without = offline && `while ${offline} is offline, `;
  const steps = [...(offline ? [`bring ${offline} back`] : []), "add a node in an `up` that reboots none"];
  if (spread.lowering && count > 0) steps.push(`set ${spread.lowering} to ${count}`);
  return {
    places: online.map(({ name }) => name),
    blocksReboots: count < Math.min(wanted, spread.least),
    before: `${without}${spread.storage} has ${spread.byZone ? "hosts" : "nodes"} for only ${count} of ${wanted} ${spread.unit} of`,
    after: `${steps.join(", or ")}: ${guide}`,
  };
}

/** Joins the volumes that have the same finding. */
export function describeFindings(findings: readonly Omit<StorageMisfit, "isRefused">[]): string[] {
  return [...Map.groupBy(findings, ({ before, after }) => before + after).values()].map((same) => {
    const all = [...new Set(same.flatMap(({ volumes }) => volumes))].sort();
    const volumes = truncateList(all, named, { keep: named - 1 });
    return `${same[0]?.before} ${volumes.join(", ")}; ${same[0]?.after}`;
  });
}

function findingsOf(holding: Holding, { nodes, storages, reboots }: FitPlan): StorageMisfit[] {
  const { spread, volumes, driver } = holding;
  const holders = nodes.filter((node) => !node.isOffline && hasCopy(node, holding));
  if (!spread) return holders.flatMap((node) => pinnedFindings(node, volumes));
  const planned = storages.find((each) => each.driver === driver);
  const tolerations = tolerationsAfter(spread, planned);
  const layout = planned && { ...planned, tolerations };
  const closed = holders.filter(({ taints }) => untolerated(taints, tolerations).length > 0);
  const closing = closed.filter((node) => isClosing(node, spread, layout));
  const shortage = shortageOf(holding, nodes, layout);
  const harm = closed.length > 0 ? harmWithout(closed, holding, nodes) : undefined;
  if (closing.length > 0 ? harm || shortage : harm) {
    const isRefused = closing.length > 0;
    const before = `${spread.storage} ${isRefused ? "could no longer" : "cannot"} start on ${namesOf(closed)}, with ${spread.unit} of`;
    const first = shortage ? `first add nodes for all ${spread.unit} in another \`up\`, and ` : "first ";
    const after = `${taintHint(closed, tolerations)}; to continue without these nodes, ${first}${harm?.hint ?? `move them: ${guide}`}`;
    return [{ isRefused, before, volumes, after }];
  }
  if (!shortage) return [];
  // Only count the nodes that have joined, because new nodes can only join after the upgrade.
  const present = nodes.filter(({ currentTaints }) => currentTaints);
  const isRefused = reboots && shortageOf(holding, present, layout)?.blocksReboots === true;
  const effect = isRefused
    ? "keep the previous release until you "
    : shortage.blocksReboots
      ? "no node reboots until you "
      : "";
  return [{ isRefused, before: shortage.before, volumes, after: effect + shortage.after }];
}

/**
 * Returns the tolerations of the storage's pods after the run: the planned tolerations if the run changes them in the
 * Helm values, and otherwise those of the live pods.
 */
function tolerationsAfter(running: Spread, planned?: FitPlan["storages"][number]): readonly Toleration[] {
  if (!planned || isDeepStrictEqual(planned.tolerations, planned.before?.tolerations)) return running.tolerations;
  return planned.tolerations;
}

/** Reports a new taint on a node with local volumes. It only warns, because the pods' tolerations are unknown. */
function pinnedFindings({ name, taints, currentTaints = [] }: FitNode, volumes: string[]): StorageMisfit[] {
  const added = taints.filter((key) => !currentTaints.includes(key)).join(", ");
  const after = "their pods cannot start again unless they tolerate it";
  return added
    ? [{ isRefused: false, before: `${name} gets the taint ${added}, and has the volumes of`, volumes, after }]
    : [];
}

function layoutWarnings({ storages, nodes }: FitPlan): string[] {
  return storages.flatMap(({ addon, copies, tolerations, before }) => {
    const places = nodes.filter(({ taints }) => untolerated(taints, tolerations).length === 0).length;
    return Object.entries(copies).flatMap(([subject, count]) => {
      const earlier = before?.copies[subject] ?? count;
      if (count < earlier) return `${addon} lowers the copies of ${subject} from ${earlier} to ${count}: ${guide}`;
      return count > places
        ? `${addon} requires ${count} copies of ${subject}, but only runs on ${places} of the nodes`
        : [];
    });
  });
}

function canHaveCopy(node: FitNode, holding: Holding, spread: Spread, layout?: StorageLayout): boolean {
  // A node keeps counting for the copy that it has, unless this run makes the storage's pods unable to start there.
  if (hasCopy(node, holding)) return !isClosing(node, spread, layout);
  if (untolerated(node.taints, layout?.tolerations ?? spread.tolerations).length > 0) return false;
  if (!node.canHaveDevice && holding.copies.every(({ isDevice }) => isDevice)) return false;
  return !node.currentTaints || (spread.nodes?.includes(node.name) ?? true);
}

/** Returns whether the storage can start on a node before the run, but not after it. */
function isClosing({ taints, currentTaints = [] }: FitNode, { tolerations }: Spread, layout?: StorageLayout): boolean {
  const isOpen = untolerated(currentTaints, tolerations).length === 0;
  return isOpen && untolerated(taints, layout?.tolerations ?? tolerations).length > 0;
}

/**
 * Returns the harm of losing the copies on removed nodes, and on `closed` nodes, whose taints keep the storage away.
 */
function harmWithout(
  closed: readonly FitNode[],
  { copies, harmOf }: Holding,
  nodes: readonly FitNode[],
): Harm | undefined {
  const staying = nodes.filter((node) => !closed.includes(node)).map(({ name }) => name);
  return harmOf(copies.filter(({ node }) => node !== "" && !staying.includes(node)));
}

function taintHint(closed: readonly FitNode[], tolerations: readonly Toleration[]): string {
  const keys = new Set(closed.flatMap(({ taints }) => untolerated(taints, tolerations)));
  const hintOf = (key: string): string =>
    key === controlPlaneTaint
      ? `set ${describeSetting("machine.scheduleOnControlPlanes", true)}`
      : `remove or tolerate the taint ${key}`;
  return [...keys].map(hintOf).join(", and ");
}

function untolerated(taints: readonly string[], tolerations: readonly Toleration[]): string[] {
  return taints.filter((taint) => !tolerations.some(({ key }) => !key || key === taint));
}

function hasCopy({ name }: FitNode, { copies }: Holding): boolean {
  return copies.some(({ node }) => node === name);
}

function namesOf(nodes: readonly FitNode[]): string {
  return nodes.map(({ name }) => name).join(", ");
}
