/**
 * Finds the add-ons that a change disables in downstream clusters. Sveltos and Argo CD leave them installed, because a
 * cluster that moves to another profile would otherwise lose them, with their data.
 */
import { deliveredAddons, type Objects } from "../../../program/charts/delivered-addons.ts";
import type { Downstream } from "../plan/downstream.ts";

/** @param before objects in the state or in Git */
export function disabledAddonWarnings({ addons }: Pick<Downstream, "addons">, before: Objects): string[] {
  return Object.entries(addons).flatMap(([cluster, planned]) =>
    [...new Set(deliveredAddons(cluster, before))]
      .filter((addon) => !planned.some(({ name }) => name === addon))
      .map(
        (addon) =>
          `cluster ${cluster}: the disabled add-on ${addon} stays installed, and gets no more updates; ` +
          "to remove it, delete its Helm release, if it has one, and its objects in that cluster after this change is applied",
      ),
  );
}
