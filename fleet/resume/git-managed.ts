/**
 * Removes objects that only Git manages now from the state before the engine runs, because the engine would delete
 * them. They stay unchanged in the cluster.
 */

import type { KubernetesObject } from "../../catalogue/addon.ts";
import { objectId, ownedByGit } from "../../catalogue/delivery/from-git.ts";
import { repositoryObjects } from "../../components/downstream-clusters/cluster-plan.ts";
import type { ClusterPlan } from "../../stacks/plan/plan.ts";
import type { EngineStack } from "../engine/engine.ts";
import type { DeploymentResource } from "./identities.ts";
import type { ExportedState } from "./repair.ts";

export function managedByGitIn(
  { deployment }: ExportedState,
  plan: Pick<ClusterPlan, "addons" | "downstream">,
): string[] {
  const owned = new Set(ownedBy(plan).map(objectId));
  if (owned.size === 0) return [];
  return (deployment?.resources ?? [])
    .filter(({ type, inputs }) => type.startsWith("kubernetes:") && isObject(inputs) && owned.has(objectId(inputs)))
    .map(({ urn }) => urn);
}

/** Removes resources from a state, with the dependencies of other resources on them. */
export function without(state: ExportedState, urns: readonly string[]): ExportedState {
  const { deployment = {} } = state;
  const gone = new Set<unknown>(urns);
  const resources = (deployment.resources ?? [])
    .filter(({ urn }) => !gone.has(urn))
    .map(({ deletedWith, ...resource }): DeploymentResource => {
      const { dependencies, propertyDependencies } = resource;
      return {
        ...resource,
        ...(deletedWith === undefined || gone.has(deletedWith) ? {} : { deletedWith }),
        ...(Array.isArray(dependencies) ? { dependencies: dependencies.filter((urn) => !gone.has(urn)) } : {}),
        ...(propertyDependencies ? { propertyDependencies: rest(propertyDependencies as Lists, gone) } : {}),
      };
    });
  return { ...state, deployment: { ...deployment, resources } };
}

/** Removes the objects that Git manages from the state; returns their URNs. */
export async function leftToGit(stack: EngineStack, plan: ClusterPlan): Promise<string[]> {
  if (managedByGitIn(stack.opened, plan).length === 0) return [];
  // The state can have changed since the stack was opened.
  const state = await stack.exportState();
  const urns = managedByGitIn(state, plan);
  if (urns.length > 0) await stack.importState(without(state, urns));
  return urns;
}

function ownedBy({ addons, downstream }: Pick<ClusterPlan, "addons" | "downstream">): KubernetesObject[] {
  if (downstream?.delivery !== "git") return ownedByGit(addons);
  const credentials = downstream.clusters
    .flatMap(({ fromGit, secrets }) => (fromGit ? secrets : []))
    .map(({ name, namespace }) => ({ apiVersion: "v1", kind: "Secret", metadata: { name, namespace } }));
  return [...ownedByGit(addons), ...repositoryObjects(downstream), ...credentials];
}

type Lists = Record<string, readonly string[]>;

function rest(lists: Lists, gone: ReadonlySet<unknown>): Lists {
  return Object.fromEntries(Object.entries(lists).map(([key, urns]) => [key, urns.filter((urn) => !gone.has(urn))]));
}

function isObject(inputs: unknown): inputs is KubernetesObject {
  return typeof (inputs as { metadata?: { name?: unknown } } | undefined)?.metadata?.name === "string";
}
