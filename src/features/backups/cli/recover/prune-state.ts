/** Removes from a state what a recovery has seen to be gone. The cluster's secrets and the keys of its downstream clusters stay. */

import {
  type Bag,
  type DeploymentResource,
  type ExportedState,
  recordedOutputs,
  resourcesOf,
  without,
  withResources,
} from "../../../../cli/state/format.ts";
import type { RecordOutputs } from "../../../../model/addon-records.ts";
import { types } from "../../../../model/resource-types.ts";
import { chainOf, fullTypeOf, isUpgradeStep, nameOf, providerReference } from "../../../../model/urn.ts";
import { dated } from "../recovery-file/versions.ts";

export interface Loss {
  /** Nodes whose VMs no longer exist. */
  vms: readonly string[];
  /** Nodes that have no configuration, and that the next etcd must not wait for. */
  nodes: readonly string[];
  /** Whether etcd starts empty. If no configured node is left either, the next `up` bootstraps the cluster. */
  isEmpty: boolean;
}

/** HA resources are not among them, because they outlive their VM. A refresh finds out whether they exist. */
const vmTypes: readonly string[] = [types.vm, types.firewallRules, types.firewallOptions];

/** Outputs about the versions and the address of a running cluster. The others tell which data it had. */
const runningOutputs = ["release", "endpoint", "kubeconfig", "canaries", "releasePaused", "chartChanges"];

/** Records of what the lost etcd had. Those of encryption keys stay, because restored data needs the same keys. */
const installedOutputs: (keyof RecordOutputs)[] = ["addonRecords", "addonValues", "downstreamRecords"];

/** The steps for data stay, because they notice a new etcd, and know what the old one had. */
export function withoutLost(state: ExportedState, { vms, nodes, isEmpty }: Loss): ExportedState {
  const own = childrenOf(state, types.talosCluster);
  const configurations = own.filter(({ type }) => type === types.configurationApply);
  const isNew = isEmpty && configurations.every(({ urn }) => nodes.includes(nameOf(urn)));
  const isStart = ({ type, urn }: DeploymentResource): boolean =>
    type === types.kubeconfig || (type === types.localCommand && urn.endsWith("-bootstrap"));
  const rest = withoutAll(state, [
    ...own.filter(({ type, urn }) => vmTypes.includes(type) && vms.includes(nameOf(urn))),
    ...configurations.filter(({ urn }) => nodes.includes(nameOf(urn))),
    ...(isEmpty ? objectsIn(state) : []),
    ...(isNew ? own.filter(isStart) : []),
  ]);
  const listed = withOutputs(rest, (outputs) => ({
    ...omit(outputs, isNew ? runningOutputs : []),
    ...(Array.isArray(outputs.nodes) && { nodes: outputs.nodes.filter(({ name }) => !nodes.includes(name)) }),
  }));
  const platform = isEmpty ? componentOf(state, types.platformAddons) : undefined;
  const emptied = changed(listed, platform, (outputs) => omit(outputs, installedOutputs));
  if (!isNew) return emptied;
  return changed(emptied, componentOf(state, types.talosCluster), (outputs) => omit(outputs, ["canaries"]));
}

/** Removes the steps for restores, so that the next `up` looks for lost data although etcd is not new. */
export function withoutRestoreSteps(state: ExportedState): ExportedState {
  return withoutAll(state, restoreStepsIn(state));
}

export function restoreStepsIn(state: ExportedState): DeploymentResource[] {
  return childrenOf(state, types.platformAddons).filter(
    ({ type, urn }) => type === types.localCommand && /-backups-(hold$|restore-)/.test(nameOf(urn)),
  );
}

/**
 * Removes the order in which the nodes were last configured, which the next complete `up` stores again. The run before a
 * restore excludes them, and the engine fails if an excluded resource is registered before one that it has depended on.
 */
export function withoutNodeOrder(state: ExportedState): ExportedState {
  const isOrder = (urn: string): boolean =>
    fullTypeOf(urn) === types.configurationApply || chainOf(urn).includes(types.platformAddons);
  const resources = resourcesOf(state).map((each) =>
    (each.type === types.configurationApply || isUpgradeStep(each.urn)) && Array.isArray(each.dependencies)
      ? { ...each, dependencies: each.dependencies.filter((urn) => !isOrder(urn)) }
      : each,
  );
  return withResources(state, resources);
}

/** Changes the outputs of the stack, or those that the `Cluster` of a user's own program has recorded. */
export function withOutputs(state: ExportedState, change: (outputs: Bag) => Bag): ExportedState {
  const holder = recordedOutputs(state) ? types.deletionGuard : types.stack;
  const found = resourcesOf(state).find(({ type }) => type === holder);
  return changed(state, found, change);
}

/** Returns the cluster's Kubernetes providers with their resources. A user's program can also manage other clusters. */
function objectsIn(state: ExportedState): DeploymentResource[] {
  const [all, platform] = [resourcesOf(state), childrenOf(state, types.platformAddons)];
  const kubeconfig = childrenOf(state, types.talosCluster).find(({ type }) => type === types.kubeconfig);
  const isOwn = (provider: DeploymentResource): boolean => {
    const { kubeconfig: sources } = (provider.propertyDependencies ?? {}) as Record<string, string[] | null>;
    return platform.includes(provider) || (sources ?? []).some((urn) => urn === kubeconfig?.urn);
  };
  const providers = all.filter((each) => each.type === types.kubernetesProvider && isOwn(each));
  const references: unknown[] = providers.map(providerReference);
  return [...providers, ...all.filter(({ provider }) => references.includes(provider))];
}

/** A program can create further clusters. The first one is that of the stack. */
function componentOf(state: ExportedState, wanted: string): DeploymentResource | undefined {
  const all = resourcesOf(state);
  const cluster = nameOf(all.find(({ type }) => type === types.talosCluster)?.urn ?? "");
  return all.find(({ type, urn }) => type === wanted && nameOf(urn) === cluster);
}

function childrenOf(state: ExportedState, component: string): DeploymentResource[] {
  const { urn } = componentOf(state, component) ?? {};
  return resourcesOf(state).filter(({ parent }) => urn !== undefined && parent === urn);
}

/** Keeps the parent of a resource that stays. The refresh after the start of etcd removes it. */
function withoutAll(state: ExportedState, gone: readonly DeploymentResource[]): ExportedState {
  const needed = new Set<unknown>();
  const urns: string[] = [];
  // Parents and providers come first in a state.
  for (const each of resourcesOf(state).toReversed()) {
    if (gone.includes(each) && !needed.has(each.urn) && !needed.has(providerReference(each))) urns.push(each.urn);
    else needed.add(each.parent).add(each.provider);
  }
  return urns.length > 0 ? dated(without(state, urns)) : state;
}

function changed(
  state: ExportedState,
  resource: DeploymentResource | undefined,
  change: (outputs: Bag) => Bag,
): ExportedState {
  const resources = resourcesOf(state).map((each) =>
    each.urn === resource?.urn && each.outputs ? { ...each, outputs: change(each.outputs) } : each,
  );
  return withResources(state, resources);
}

function omit(values: Bag, names: readonly string[]): Bag {
  return Object.fromEntries(Object.entries(values).filter(([name]) => !names.includes(name)));
}
