import type { GuardSettings } from "../../config/overrides.ts";
import { types } from "../../model/resource-types.ts";
import type { StoredResources } from "../../model/stored-resources.ts";

/**
 * Returns the settings with which the last `up` overrode or enabled safety checks, if the state has them. They are
 * outputs of the deletion guard (the resource that can refuse a destroy), because a new stack output would show as a
 * change in every deployed stack.
 */
export function storedGuardSettings(resources: StoredResources): GuardSettings | undefined {
  const outputs = resources.outputsOf(types.deletionGuard);
  return (outputs?.settingsOfGuards ?? outputs?.guardSettings) as GuardSettings | undefined;
}
