import { type ExportedState, resourcesOf } from "./format.ts";

/**
 * Initialization error that marks an imported Helm release. The engine updates such a resource, and then removes the
 * error.
 */
export const importedMark = "it was imported";

/** Returns the URNs of the Helm releases that no `up` has deployed since their import. */
export function importedReleases(state: ExportedState): string[] {
  return resourcesOf(state).flatMap(({ urn, initErrors }) =>
    Array.isArray(initErrors) && initErrors.includes(importedMark) ? urn : [],
  );
}
