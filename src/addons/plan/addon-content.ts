import type { AddonPlan } from "../addon.ts";

type Content = Pick<AddonPlan, "values" | "objectsBefore" | "objects">;

/** Changes a planned add-on, together with its template for Sveltos. */
export function withContent(
  addons: readonly AddonPlan[],
  name: string,
  change: (content: Content) => Partial<Content>,
): AddonPlan[] {
  return addons.map((addon) => {
    if (addon.name !== name) return addon;
    const template = addon.template && { ...addon.template, ...change(addon.template) };
    return { ...addon, ...change(addon), ...(template && { template }) };
  });
}
