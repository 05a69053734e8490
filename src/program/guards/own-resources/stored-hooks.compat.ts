/**
 * The engine only calls the deletion hooks that are in the state, and Orrery 2.0 stored them for four types. A record of
 * the deletion guard says that all of the user's resources have them.
 */
import { types } from "../../../model/resource-types.ts";
import type { ProgramObjects } from "../../../operations/guards/own-objects/program-objects.ts";
import { sendReport } from "../../../operations/hooks/hooks.ts";
import type { State } from "../../../operations/hooks/read-state.ts";

export function hasStoredHooks(state: State): boolean {
  return Object.values(state).some(({ type, outputs }) => type === types.deletionGuard && outputs.hasObjectHooks);
}

/** Returns outputs for the deletion guard. */
export function storedHooksRecord(objects: ProgramObjects, state: State): { hasObjectHooks?: true } {
  const hasOwn = objects.hasOwnWith(state);
  // New hooks change no resource, so `orrery up` would end after its preview.
  if (hasOwn && !hasStoredHooks(state)) sendReport({ kind: "outdated-records" });
  return hasOwn ? { hasObjectHooks: true } : {};
}
