import type { GuardSettings } from "../../config/overrides.ts";
import { types } from "../../model/resource-types.ts";

/**
 * Returns the overrides and optional guards of the last `up`, if the state has them. They are outputs of the
 * deletion guard, because a new output of the stack would be a change in every deployed stack.
 */
export function storedGuardSettings(
  resources: readonly { type: string; outputs?: Record<string, unknown> }[],
): GuardSettings | undefined {
  const { outputs } = resources.find(({ type }) => type === types.deletionGuard) ?? {};
  return (outputs?.settingsOfGuards ?? outputs?.guardSettings) as GuardSettings | undefined;
}
