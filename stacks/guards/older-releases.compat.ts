/**
 * Stops Orrery 1.3, which does not compare versions. Before it registers any resource of a cluster, it filters the list
 * `guardSettings.optionalGuards` of the deletion guard, and fails if that is a text. Its `backup` and `shutdown` do not
 * read it. Earlier releases read nothing that only stops their deployments.
 */
import type { GuardSettings } from "../../config/overrides.ts";
import { rollBackTargets } from "../../facts/checkout.ts";

/** Returns the outputs of the deletion guard that contain the settings. */
export function guardSettingsRecord(settings: GuardSettings, env: NodeJS.ProcessEnv = process.env): object {
  if (rollBackTargets(env).some((target) => target.startsWith("1.3."))) return { guardSettings: settings };
  return { settingsOfGuards: settings, guardSettings: { optionalGuards: "this state needs Orrery 1.4 or newer" } };
}
