/**
 * Tracks whether the user's Kubernetes resources have Orrery's deletion hooks in the state. Pulumi only calls the
 * deletion hooks that are stored there, and Orrery 2.0 only stored them for four resource types. The output
 * `hasObjectHooks` of the deletion guard (the last resource of every stack) says that all types have them.
 */
import { types } from "../../../model/resource-types.ts";
import type { StoredResources } from "../../../model/stored-resources.ts";
import type { ProgramObjects } from "../../../operations/guards/own-objects/program-objects.ts";
import { sendReport } from "../../../operations/hooks/hooks.ts";

export function hasStoredHooks(state: StoredResources): boolean {
  return Boolean(state.outputsOf(types.deletionGuard)?.hasObjectHooks);
}

/** Returns the output `hasObjectHooks` for the deletion guard, if the user has resources. */
export function storedHooksRecord(objects: ProgramObjects, state: StoredResources): { hasObjectHooks?: true } {
  const hasOwn = objects.hasOwnWith(state);
  // New hooks change no resource, so tell `orrery up` not to end after its preview.
  if (hasOwn && !hasStoredHooks(state)) sendReport({ kind: "outdated-records" });
  return hasOwn ? { hasObjectHooks: true } : {};
}
