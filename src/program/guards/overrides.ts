import { isDeepStrictEqual } from "node:util";
import type { ClusterConfig, SharedConfig } from "../../config/index.ts";
import { type GuardSettings, guardSettingsOf, overridesIn } from "../../config/overrides.ts";
import type { StoredResources } from "../../model/stored-resources.ts";
import { sendReport } from "../../operations/hooks/hooks.ts";
import { previewRecord } from "../../operations/hooks/preview-record.ts";
import { pendingRisks } from "../plan/guards/one-run-risks.ts";
import { storedGuardSettings } from "../read/guard-settings.ts";

/**
 * Lists the settings that override a guard, such as `allowDataLoss`, in a preview of plain Pulumi. Returns the settings
 * of the guards that `up` must store in the state.
 */
export function reportOverrides(
  config: ClusterConfig | SharedConfig,
  state: StoredResources,
  shared: SharedConfig,
): GuardSettings {
  const stored = storedGuardSettings(state);
  previewRecord()?.overrides.push(...overridesIn(config, stored, shared));
  const pending = "id" in config ? pendingRisks(config) : [];
  const settings = { ...guardSettingsOf(config, shared), ...(pending.length > 0 && { pendingRisks: pending }) };
  const before: GuardSettings = stored ?? { overrides: [], optionalGuards: [] };
  if (!isDeepStrictEqual(settings, before)) sendReport({ kind: "outdated-records" });
  return settings;
}
