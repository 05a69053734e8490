/** Adds warnings that an add-on keeps a deployed value that doesn't follow from the stack file. */
import type { AddonPlan } from "../../../addons/addon.ts";

/** A downstream cluster's name, and the paths of its add-ons in the stack file. */
export interface DownstreamPlace {
  name: string;
  pathOfAddon: (addon: string) => string;
}

export function withKeptWarnings(addons: readonly AddonPlan[], name: string, texts: readonly string[]): AddonPlan[] {
  return addons.map((addon) => {
    if (addon.name !== name || texts.length === 0) return addon;
    const { warnings = [], keptWarnings = [] } = addon;
    return { ...addon, warnings: [...warnings, ...texts], keptWarnings: [...keptWarnings, ...texts] };
  });
}
