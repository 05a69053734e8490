/**
 * Removes objects that only Git manages now from the state before the engine runs, because the engine would delete
 * them. They stay unchanged in the cluster.
 */

import type { KubernetesObject } from "../../addons/addon.ts";
import { objectId, ownedByGit } from "../../addons/delivery/engine-objects.ts";
import { isOfFamily } from "../../model/resource-types.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";
import type { EngineStack } from "../engine/engine.ts";
import { deploySteps, type PlannedObjects } from "../run/deploy-steps.ts";
import { type ExportedState, resourcesOf, without } from "../state/format.ts";

export function managedByGitIn(state: ExportedState, plan: PlannedObjects): string[] {
  const owned = new Set(ownedBy(plan).map(idOf));
  if (owned.size === 0) return [];
  return resourcesOf(state)
    .filter(({ type, inputs }) => isOfFamily(type, "kubernetes") && isObject(inputs) && owned.has(idOf(inputs)))
    .map(({ urn }) => urn);
}

/** Removes the objects that Git manages from the state; returns their URNs. */
export async function leftToGit(stack: EngineStack, plan: ClusterPlan): Promise<string[]> {
  if (managedByGitIn(stack.opened, plan).length === 0) return [];
  // The state can have changed since the stack was opened.
  let urns: string[] = [];
  await stack.state.edit((state) => {
    urns = managedByGitIn(state, plan);
    return without(state, urns);
  });
  return urns;
}

function ownedBy(plan: PlannedObjects): KubernetesObject[] {
  return [...ownedByGit(plan.addons), ...deploySteps().flatMap((steps) => steps.objectsLeftToGit?.(plan) ?? [])];
}

/**
 * The name of a machine template ends with a hash of its content, which is ignored here. Only the program knows all of that
 * content, such as the digest of the installer.
 */
function idOf(object: KubernetesObject): string {
  const { kind, metadata } = object;
  if (!/(Machine|TalosConfig)Template$/.test(kind)) return objectId(object);
  return objectId({ ...object, metadata: { ...metadata, name: metadata.name.replace(/-[0-9a-f]{8}$/, "") } });
}

function isObject(inputs: unknown): inputs is KubernetesObject {
  return typeof (inputs as { metadata?: { name?: unknown } } | undefined)?.metadata?.name === "string";
}
