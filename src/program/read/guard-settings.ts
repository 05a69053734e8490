import type { GuardSettings } from "../../config/overrides.ts";
import { types } from "../../model/resource-types.ts";

/**
 * Returns the settings with which the last `up` overrode or enabled safety checks, if the state has them. They are
 * outputs of the deletion guard (the resource that can refuse a destroy), because a new stack output would show as a
 * change in every deployed stack.
 */
export function storedGuardSettings(
  resources: readonly { type: string; outputs?: Record<string, unknown> }[],
): GuardSettings | undefined {
  const { outputs } = resources.find(({ type }) => type === types.deletionGuard) ?? {};
  return (outputs?.settingsOfGuards ?? outputs?.guardSettings) as GuardSettings | undefined;
}
