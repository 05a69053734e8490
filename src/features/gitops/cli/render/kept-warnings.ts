import type { AddonPlan } from "../../../../addons/addon.ts";

/** For `render`, which prints no other warnings of add-ons. */
export function keptWarningsOf(
  addons: readonly AddonPlan[],
  downstream: Readonly<Record<string, readonly AddonPlan[]>> = {},
): string[] {
  return [[undefined, addons] as const, ...Object.entries(downstream)].flatMap(([cluster, all]) =>
    all.flatMap(({ name, keptWarnings = [] }) =>
      keptWarnings.map((text) => `add-on ${cluster ? `${cluster}/` : ""}${name}: ${text}`),
    ),
  );
}
