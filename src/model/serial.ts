/**
 * A state's serial is the time of its last deployment, in milliseconds, and never decreases. Pulumi's own timestamp
 * can't tell copies of a state apart, because a refresh or a refused run renews it. Unlike a counter, a time also ranks
 * an imported or recovered state above all earlier states while its cluster is down.
 */
import { types } from "./resource-types.ts";
import type { StoredResources } from "./stored-resources.ts";

export const serialName = "serial";

/**
 * Returns a state's serial, or 0 if the state is older than serials. Returns undefined for a state that cannot be
 * compared: an import only stores the serial at its end, and a destroy that has left other resources can have deleted
 * the serial together with the deletion guard (the resource that a destroy deletes first).
 */
export function serialIn(resources: StoredResources): number | undefined {
  const serial = resources.outputsOf(types.serial)?.serial;
  if (typeof serial === "number") return serial;
  return resources.has(types.deletionGuard) && !resources.has(types.unfinishedImport) ? 0 : undefined;
}

/** Returns a serial above the given ones, even if the clock of another machine is ahead. */
export function nextSerial(...earlier: (number | undefined)[]): number {
  return Math.max(Date.now(), ...earlier.map((serial = 0) => serial + 1));
}
