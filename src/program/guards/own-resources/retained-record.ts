import { isDeepStrictEqual } from "node:util";
import { types } from "../../../model/resource-types.ts";
import type { StoredResources } from "../../../model/stored-resources.ts";
import type { ProgramObjects } from "../../../operations/guards/own-objects/program-objects.ts";
import { sendReport } from "../../../operations/hooks/hooks.ts";

/**
 * Returns outputs that list the user's resources with `retainOnDelete`, for the deletion guard (the last resource of
 * every stack). The option only works once it is in the state, but setting it shows as no change. So a changed list is
 * reported, or `orrery up` would end after its preview.
 */
export function retainedRecord({ retained }: ProgramObjects, state: StoredResources): { retainedResources?: string[] } {
  const stored = state.outputsOf(types.deletionGuard)?.retainedResources;
  const retainedResources = retained.toSorted();
  if (!isDeepStrictEqual(retainedResources, stored ?? [])) sendReport({ kind: "outdated-records" });
  return retainedResources.length > 0 ? { retainedResources } : {};
}
