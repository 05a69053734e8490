/**
 * Prevents Orrery 1.3, which has no version check, from deploying a newer state. Before 1.3 registers any resource of a
 * cluster, it filters the list `guardSettings.optionalGuards` in the outputs of the deletion guard (the resource that
 * protects a stack from a destroy), so a string stored there makes it fail. Its `backup` and `shutdown` do not read
 * that field, and still work. Versions before 1.3 cannot be stopped in this way, because no field would stop only their
 * deployments.
 */
import type { GuardSettings } from "../../config/overrides.ts";

/**
 * Returns the outputs of the deletion guard that contain the guards' settings, and the string that stops Orrery 1.3.
 */
export function guardSettingsRecord(settings: GuardSettings): object {
  return { settingsOfGuards: settings, guardSettings: { optionalGuards: "this state needs Orrery 1.4 or newer" } };
}
