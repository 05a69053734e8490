/** Finds out whether an add-on already runs, from the state or from rendered files. Pure functions. */
import type { AddonPlan } from "../../../../addons/addon.ts";
import { valueAt } from "../../../../config/schema-tree.ts";
import type { Deployed } from "../../../../model/facts.ts";
import { nameOf } from "../../../../model/urn.ts";
import { deliveredAddons, objectsOfAddon } from "../../../charts/delivered-addons.ts";
import { chartKey } from "../../../charts/planned-charts.ts";
import type { ClusterPlan } from "../../cluster-plan.ts";
import type { Draft } from "../../draft.ts";

export function isInstalled(cluster: string, addon: AddonPlan, { chartOf, outputs, urns }: Deployed): boolean {
  const { addons = [] } = (outputs?.() ?? {}) as { addons?: { name: string }[] };
  if (chartOf?.(addon.name) || addons.some(({ name }) => name === addon.name)) return true;
  // For an add-on from Git, an unfinished `up` has only stored the namespace.
  return addon.fromGit === true && urns.some((urn) => nameOf(urn) === `${cluster}-namespace-${addon.namespace.name}`);
}

/**
 * Returns whether a run is known to install an add-on for the first time. Software that is imported, adopted or
 * recovered already has its data.
 * @param child the downstream cluster that gets it. @default the cluster of the stack
 */
export function isFirstInstallation(
  { known, delivered, existing }: Pick<Draft, "known" | "delivered" | "existing">,
  { facts, config }: Pick<ClusterPlan, "facts" | "config">,
  addon: AddonPlan,
  child?: string,
): boolean {
  if (known?.isRebuilt || config.adopt?.includes(child ? `downstream/${child}` : addon.name)) return false;
  if (!known) {
    // Without a state, only files rendered earlier can prove that the add-on is new.
    if (existing.target !== "repository" || delivered().length === 0) return false;
    if (child)
      return config.downstream?.delivery === "git" && !deliveredAddons(child, delivered()).includes(addon.name);
    return addon.fromGit === true && objectsOfAddon(delivered(), { addon: addon.name }, "-values").length === 0;
  }
  if (!child) return !isInstalled(facts.name, addon, known);
  // Check the add-on's stored facts first, because a refresh can have dropped its objects from the state.
  if (known.records?.().addons[chartKey({ addon: addon.name, cluster: child })]) return false;
  const stored = deliveredAddons(child, delivered());
  if (stored.length > 0) return !stored.includes(addon.name);
  // If Git delivers a downstream cluster, the state only has its name, so its add-ons are only new if it is unlisted.
  const listed = valueAt(known.outputs?.(), ["downstream", "clusters"]);
  return !(Array.isArray(listed) && listed.includes(child));
}
