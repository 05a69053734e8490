import { overridesIn } from "../../config/overrides.ts";
import { sharedStack } from "../../program/names.ts";
import { storedGuardSettings } from "../../program/read/guard-settings.ts";
import type { ExportedState } from "../state/format.ts";
import { storedIn } from "../state/format.ts";
import type { StackRun } from "./stack-run.ts";

/** Adds the overrides of the stack file to the outcome. It needs no engine, so that a skipped preview has them too. */
export function addOverrides({ stack, context, outcome }: StackRun, state: ExportedState = {}): void {
  const { shared, clusters } = context.selection.files;
  const config = stack === sharedStack ? shared : clusters[stack];
  const overrides = config ? overridesIn(config, storedGuardSettings(storedIn(state)), shared) : [];
  if (overrides.length > 0) outcome.overrides = overrides;
}
