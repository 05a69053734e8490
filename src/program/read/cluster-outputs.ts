/** Finds the outputs of a cluster's last successful `up`, which the next run compares with its plan. */

import { isOfFamily, types } from "../../model/resource-types.ts";
import type { State } from "../../operations/hooks/read-state.ts";

type Values = Record<string, unknown>;

/**
 * Returns the cluster's outputs. It prefers the copy in the deletion guard (the resource that can refuse a destroy),
 * because a user's own program chooses the stack outputs itself.
 */
export function clusterOutputsIn(state: State): Values {
  const outputsOf = (wanted: string): Values => Object.values(state).find(({ type }) => type === wanted)?.outputs ?? {};
  const recorded = outputsOf(types.deletionGuard);
  if ("nodes" in recorded) return recorded;
  const stack = outputsOf(types.stack);
  // Ignore the stack outputs unless the state has a cluster, because a user's program can have outputs of the same
  // names.
  return Object.values(state).some(({ type }) => isOfFamily(type, "talos", "orrery") && type !== types.cluster)
    ? stack
    : {};
}
