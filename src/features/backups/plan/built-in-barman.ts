/** Keeps a cluster from getting the Barman Cloud plugin if its stack file does not name it, and it could do harm. */

import type { Deployed } from "../../../model/facts.ts";
import { observe } from "../../../model/observation.ts";
import { clusterInState } from "../../../operations/observed/deployed-nodes.ts";
import { type InventoryReader, inventoryOf } from "../../../operations/observed/owner-inventory.ts";
import { findForeign } from "../../../program/guards/owners/findings.ts";
import { ownershipQuestion } from "../../../program/guards/owners/ownership.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";
import { clusterOutputsIn } from "../../../program/read/cluster-outputs.ts";
import { addedForBarman, hasKeptBuiltIn, pluginAddon } from "./barman-plugin.ts";

/** Returns a warning if the plan must not have the plugin. */
export async function whyNoPlugin(
  plan: ClusterPlan,
  deployed: Deployed,
  read: InventoryReader = (request) => inventoryOf(clusterInState(deployed, plan.facts.name), 30)(request),
): Promise<string | undefined> {
  const added = addedForBarman(plan.config, plan.addons);
  if (added.length === 0) return undefined;
  const start = `the add-on ${pluginAddon} is left out`;
  if (!deployed.isBootstrapped) {
    // Another installation would only return later, and Git can still lack the add-on.
    return deployed.isRebuilt && hasKeptBuiltIn(clusterOutputsIn(deployed.resources))
      ? `${start}, because the lost cluster did not have it`
      : undefined;
  }
  const question = ownershipQuestion(plan, deployed);
  const footprints = question.footprints
    .filter(({ name, release }) => release && added.includes(name))
    .map((each) => ({ ...each, namespace: undefined }));
  if (!footprints.some(({ name }) => name === pluginAddon)) return undefined;
  const found = await observe(() => findForeign(read, { ...question, footprints }));
  // The check of takeovers asks again.
  if (!found.isKnown) return undefined;
  const refusal = found.value.refusals.find(({ path }) => footprints.some((each) => each.path === path));
  return refusal && `${start}, because ${refusal.message}`;
}
