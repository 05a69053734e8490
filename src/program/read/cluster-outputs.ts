/** Finds the outputs of a cluster's last successful `up`, which the next run compares with its plan. */

import { isOfFamily, types } from "../../model/resource-types.ts";
import type { State } from "../../operations/hooks/read-state.ts";

type Values = Record<string, unknown>;

/** Returns the outputs of the stack. If a user's own program has chosen those, the deletion guard has the cluster's. */
export function clusterOutputsIn(state: State): Values {
  const outputsOf = (wanted: string): Values => Object.values(state).find(({ type }) => type === wanted)?.outputs ?? {};
  const recorded = outputsOf(types.deletionGuard);
  if ("nodes" in recorded) return recorded;
  const stack = outputsOf(types.stack);
  // A user's own program can have had a stack before it had a cluster, with outputs of the same names.
  return Object.values(state).some(({ type }) => isOfFamily(type, "talos", "orrery") && type !== types.cluster)
    ? stack
    : {};
}
