/** Decides whether Spegel gets the login that Orrery generates. Pure functions. */

import { loginValues } from "../../catalogue/spegel.ts";
import type { ClusterConfig } from "../../config/index.ts";
import type { Addon } from "../addon.ts";
import { withoutPaths } from "../merge.ts";
import { hasAddonFile } from "./addon-folder.ts";
import { detailsOf } from "./addon-selection.ts";

/** Name in `acceptRisks` for a Spegel without a login. */
export const openSpegelRisk = "spegel-shares-images";

/** Removes the login from Spegel's entry if the stack file names its own Secret, turns the login off, or accepts the risk. */
export function withChosenLogin(addon: Addon, config: ClusterConfig): Addon {
  if (addon.name !== "spegel" || hasAddonFile(addon.name)) return addon;
  const { settings, values } = detailsOf(config, addon.name);
  const isWanted = settings?.login ?? !config.acceptRisks?.[openSpegelRisk];
  if (isWanted && values?.basicAuthSecretName === undefined) return addon;
  return {
    ...addon,
    secrets: undefined,
    values: (...args) => withoutPaths(addon.values?.(...args) ?? {}, loginValues),
  };
}
