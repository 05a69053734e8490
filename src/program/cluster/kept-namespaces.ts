/** Finds the namespaces that add-ons use without owning them. */
import { keptNamespaceResource } from "../../addons/delivery/object-names.ts";
import type { Deployed } from "../../model/facts.ts";
import { observe } from "../../model/observation.ts";
import { nameOf } from "../../model/urn.ts";
import { clusterInState } from "../../operations/observed/deployed-nodes.ts";
import { inventoryOf } from "../../operations/observed/owner-inventory.ts";
import type { RunKind } from "../guards/guard-context.ts";
import { existingNamespaces } from "../guards/owners/findings.ts";
import { ownershipQuestion } from "../guards/owners/ownership.ts";
import type { ClusterPlan } from "../plan/plan.ts";

/** Marks the add-ons whose namespace existed before them, so that Orrery doesn't own it. The state remembers this. */
export async function withKeptNamespaces(plan: ClusterPlan, deployed: Deployed, kind: RunKind): Promise<ClusterPlan> {
  const stored = new Set(deployed.urns.map(nameOf));
  const found = kind === "up" && deployed.isBootstrapped ? await foundNamespaces(plan, deployed) : [];
  const addons = plan.addons.map((addon) => {
    const { name } = addon.namespace;
    const isKept = found.includes(name) || stored.has(keptNamespaceResource(plan.facts.name, name));
    return isKept ? { ...addon, keepNamespace: true as const } : addon;
  });
  return { ...plan, addons };
}

async function foundNamespaces(plan: ClusterPlan, deployed: Deployed): Promise<string[]> {
  const question = ownershipQuestion(plan, deployed);
  if (!question.footprints.some(({ namespace }) => namespace)) return [];
  const read = inventoryOf(clusterInState(deployed, plan.facts.name), 30);
  const found = await observe(() => existingNamespaces(read, question));
  // A failed request is safe to ignore: the ownership check asks again, and refuses an existing namespace that isn't
  // marked as kept.
  return found.isKnown ? found.value : [];
}
