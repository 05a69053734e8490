/**
 * Helpers for nodes with `offline: true`, whose machine waits for repair. Such a node stays in the plan and the state,
 * and nothing acts on it.
 */
import type { Deployed, NodePlan } from "./facts.ts";
import type { MaybeObserved } from "./observed.ts";
import { types } from "./resource-types.ts";
import { chainOf, fullTypeOf, nameOf } from "./urn.ts";

export const offlineHint = "to continue without a machine that waits for repair, set its `offline: true`";

export function onlineNodes<N extends { isOffline?: true }>(nodes: readonly N[]): N[] {
  return nodes.filter(({ isOffline }) => !isOffline);
}

/**
 * Splits a cluster's nodes into `nodes` and `offline`. Operations only use `nodes`, so they leave offline nodes out by
 * default.
 */
export function splitOffline<N extends { isOffline?: true }>(all: readonly N[]): { nodes: N[]; offline?: N[] } {
  const offline = all.filter(({ isOffline }) => isOffline);
  return { nodes: onlineNodes(all), ...(offline.length > 0 ? { offline } : {}) };
}

export function offlineNames({ offline = [] }: { offline?: { name: string }[] }): string[] {
  return offline.map(({ name }) => name);
}

/** Returns the URNs of the resources of these nodes. */
export function urnsOfNodes({ urns }: Deployed, names: readonly string[]): string[] {
  return urns.filter((urn) => names.includes(nameOf(urn)) && chainOf(urn).includes(types.talosCluster));
}

/**
 * Returns whether a resource of a node is registered. An offline node keeps the resources that are in the state, and
 * gets no new ones.
 */
export function hasResource({ name, isOffline }: NodePlan, type: string, deployed: Deployed | undefined): boolean {
  if (!isOffline || !deployed) return true;
  // An import only finds the machines that the program registers, and creates none, so it registers them all.
  const isImport = deployed.urns.some((urn) => fullTypeOf(urn) === types.unfinishedImport);
  if (isImport && type !== types.configurationApply) return true;
  return urnsOfNodes(deployed, [name]).some((urn) => fullTypeOf(urn) === type);
}

/**
 * Returns the option with which a resource of an offline node keeps its inputs.
 * @param inputs names to list next to `*`, for a provider that otherwise compares these inputs with its own state.
 *   @default none
 */
export function frozenIfOffline({ isOffline }: NodePlan, inputs: string[] = []): { ignoreChanges?: string[] } {
  return isOffline ? { ignoreChanges: ["*", ...new Set(inputs)] } : {};
}

export interface UndeletableVm {
  name: string;
  vmId: number;
  host: string;
}

/** Returns the VMs of removed nodes whose hosts are down. */
export function undeletableVms(planned: readonly NodePlan[], deployed: MaybeObserved | undefined): UndeletableVm[] {
  return [...(deployed?.nodes ?? [])].flatMap(([name, { vmId, live }]) =>
    vmId !== undefined && live?.isOffline && !planned.some((node) => node.name === name)
      ? { name, vmId, host: live.host }
      : [],
  );
}
