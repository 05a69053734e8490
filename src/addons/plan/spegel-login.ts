/**
 * Decides whether Spegel gets the password that Orrery generates, with which the nodes fetch images from each other.
 * Pure functions.
 */

import { loginValues } from "../../catalogue/spegel.ts";
import type { ClusterConfig } from "../../config/index.ts";
import type { Addon } from "../addon.ts";
import { withoutPaths } from "../merge.ts";
import { hasAddonFile } from "./addon-folder.ts";
import { detailsOf } from "./addon-selection.ts";

/** The key in the stack file's `acceptRisks` that accepts a Spegel without a password. */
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
