/**
 * Refuses a run in which `--target` or `--exclude` leaves out a part of an upgrade. An upgrade cannot skip a node,
 * because `talosctl upgrade-k8s` changes all kubelets. Pure functions.
 */

import { types } from "../../model/resource-types.ts";
import { matchesAny, type Selection } from "../../model/selection.ts";
import { truncateList } from "../../model/truncate-list.ts";
import { fullTypeOf, isPartOf, nameOf } from "../../model/urn.ts";

/** The parts of an upgrade are its own resource and its nodes. All are identified by their names. */
export interface UpgradeParts {
  /** Whether the run contains a resource that starts the upgrade. */
  isStarted: boolean;
  /** Parts that the run skips. */
  skipped: readonly string[];
}

interface PendingUpgrade {
  /** URN of the upgrade's resource. */
  urn: string;
  /** Whether that resource has a change. It has none if an interrupted run has got past it. */
  isChanged: boolean;
  /** URN of the cluster's component. */
  cluster: string;
  /** Nodes that get other versions. */
  nodes: readonly string[];
  /** Nodes that have left the plan, which the upgrade removes first. @default none */
  leaving?: readonly string[];
  /** URNs in the state. */
  stored: readonly string[];
}

export function partialUpgradeProblem(cluster: string, { isStarted, skipped }: UpgradeParts): string | undefined {
  if (!isStarted || skipped.length === 0) return undefined;
  const names = truncateList([...new Set(skipped)], 6).join(", ");
  return (
    `cluster ${cluster} cannot be upgraded in part, but --target or --exclude leaves out ${names}; ` +
    "run `up` without these options, or list the nodes that should get the new Talos first in `rollout.canaries`"
  );
}

/**
 * Returns the parts of an upgrade that a selection contains. If it is uncertain whether a part is selected as a
 * dependent, the part counts as skipped.
 */
export function selectedParts(
  { targets, excludes, withDependents }: Selection,
  { urn, isChanged, cluster, nodes, leaving = [], stored }: PendingUpgrade,
): UpgradeParts {
  const own = stored.filter((each) => isPartOf(each, types.talosCluster));
  const configurations = own.filter((each) => fullTypeOf(each) === types.configurationApply);
  const parts = [...(isChanged ? [urn] : []), ...configurations.filter((each) => nodes.includes(nameOf(each)))];
  const removed = configurations.filter((each) => leaving.includes(nameOf(each)));
  if (targets.length > 0) {
    const isWhole = withDependents && matchesAny(targets, cluster);
    const skipped = isWhole ? [] : [...parts, ...removed].filter((each) => !matchesAny(targets, each));
    return {
      isStarted: withDependents || parts.some((each) => matchesAny(targets, each)),
      skipped: skipped.map(nameOf),
    };
  }
  // An excluded VM counts as a skipped node, because that is what the user means. If dependents are excluded too, any
  // excluded configuration counts, because each node depends on the nodes before it.
  const spared = own.filter((each) =>
    fullTypeOf(each) === types.vm
      ? [...nodes, ...leaving].includes(nameOf(each))
      : withDependents && configurations.includes(each),
  );
  const isExcluded = (each: string): boolean => matchesAny(excludes, each);
  return {
    isStarted: !parts.every(isExcluded),
    skipped: [...parts, ...removed, ...spared].filter(isExcluded).map(nameOf),
  };
}
