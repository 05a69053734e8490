import { isDeepStrictEqual } from "node:util";
import { types } from "../../../model/resource-types.ts";
import type { ProgramObjects } from "../../../operations/guards/own-objects/program-objects.ts";
import { sendReport } from "../../../operations/hooks/hooks.ts";
import type { State } from "../../../operations/hooks/read-state.ts";

/**
 * Returns outputs for the deletion guard that list the user's resources with `retainOnDelete`. The option only works
 * from the state, and alone it changes no resource, so `orrery up` would end after its preview.
 */
export function retainedRecord({ retained }: ProgramObjects, state: State): { retainedResources?: string[] } {
  const stored = Object.values(state).find(({ type }) => type === types.deletionGuard)?.outputs.retainedResources;
  const retainedResources = retained.toSorted();
  if (!isDeepStrictEqual(retainedResources, stored ?? [])) sendReport({ kind: "outdated-records" });
  return retainedResources.length > 0 ? { retainedResources } : {};
}
