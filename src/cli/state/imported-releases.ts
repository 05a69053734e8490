import { type ExportedState, resourcesOf } from "./format.ts";

/** The engine updates a resource that has an error, and then removes the error. */
export const importedMark = "it was imported";

/** Returns the URNs of the Helm releases that no `up` has deployed since their import. */
export function importedReleases(state: ExportedState): string[] {
  return resourcesOf(state).flatMap(({ urn, initErrors }) =>
    Array.isArray(initErrors) && initErrors.includes(importedMark) ? urn : [],
  );
}
