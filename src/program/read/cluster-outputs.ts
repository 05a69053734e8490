/** Finds the outputs of a cluster's last successful `up`, which the next run compares with its plan. */

import { isOfFamily, types } from "../../model/resource-types.ts";
import type { StoredResources } from "../../model/stored-resources.ts";

type Values = Record<string, unknown>;

/**
 * Returns the cluster's outputs. It prefers the copy in the deletion guard (the resource that can refuse a destroy),
 * because a user's own program chooses the stack outputs itself.
 */
export function clusterOutputsIn(state: StoredResources): Values {
  const recorded = state.outputsOf(types.deletionGuard) ?? {};
  if ("nodes" in recorded) return recorded;
  // Ignore the stack outputs unless the state has a cluster, because a user's program can have outputs of the same
  // names.
  const hasCluster = [...state].some(({ type }) => isOfFamily(type, "talos", "orrery") && type !== types.cluster);
  return (hasCluster && state.outputsOf(types.stack)) || {};
}
