/** The last step of an import: corrects what the program could not know, and removes the mark of an unfinished import. */

import { deployedOf } from "../../../cli/state/deployed.ts";
import {
  type Bag,
  type DeploymentResource,
  type ExportedState,
  resourcesOf,
  without,
  withResources,
  withValues,
} from "../../../cli/state/format.ts";
import { importedMark } from "../../../cli/state/imported-releases.ts";
import { compareVersions } from "../../../config/compatibility.ts";
import type { ClusterConfig } from "../../../config/index.ts";
import { isObject } from "../../../config/is-object.ts";
import { settingsIn } from "../../../model/api-settings.ts";
import { types } from "../../../model/resource-types.ts";
import { isPartOf, isUpgradeStep } from "../../../model/urn.ts";
import { bootstrapProgram } from "../../../operations/nodes/bootstrap-request.ts";
import { runsInstaller, versionsIn } from "../../../operations/observed/configured-versions.ts";
import { storedSystem } from "../../../operations/observed/running-differences.ts";
import type { RunningNode } from "../operations/running-node.ts";

/** @param planned resources with the inputs that the program gives them */
export function completed(
  state: ExportedState,
  nodes: RunningNode[],
  planned: DeploymentResource[],
  config?: ClusterConfig,
): ExportedState {
  const isCurrent = runsStoredSystem(state, nodes, config);
  const resources = resourcesOf(state).map((each) => {
    if (isUpgradeStep(each.urn)) return nodes.length > 0 ? withRunningVersions(each, nodes) : each;
    if (isPartOf(each.urn, types.talosCluster, types.localCommand) && !settingsIn(each.inputs)) {
      return withValues(each, { create: bootstrapProgram });
    }
    if (each.type === types.helmRelease) return withPlannedValues(each, planned);
    // A `Cluster` records its outputs in the deletion guard.
    const hasRelease = each.type === types.stack || (each.type === types.deletionGuard && each.outputs?.release);
    return hasRelease && nodes.length > 0 ? withRunningRelease(each, nodes, isCurrent) : each;
  });
  const marks = resources.filter(({ type }) => type === types.unfinishedImport).map(({ urn }) => urn);
  return without(withResources(state, resources), marks);
}

/** Returns whether all nodes run the versions and the installer that the state has for them. */
function runsStoredSystem(state: ExportedState, nodes: RunningNode[], config?: ClusterConfig): boolean {
  const deployed = deployedOf(state);
  return nodes.every((node) => {
    const stored = storedSystem(deployed, node.name, config);
    if (!stored || stored.kubernetes !== node.kubernetes) return false;
    const running = { ...versionsIn(node.configuration), talos: node.talos, schematic: node.schematic };
    return runsInstaller(running, stored.talos, stored.installer);
  });
}

/** Hooks compare the next values with these. The deployed ones are unknown, so the next `up` applies them once. */
function withPlannedValues(helmRelease: DeploymentResource, planned: DeploymentResource[]): DeploymentResource {
  const { values } = planned.find(({ urn }) => urn === helmRelease.urn)?.inputs ?? {};
  return {
    ...helmRelease,
    inputs: { ...helmRelease.inputs, values: isObject(values) ? values : {} },
    initErrors: [importedMark],
  };
}

/** Records the lowest running versions. If the release has others, the result is the state of an interrupted upgrade. */
function withRunningRelease(
  resource: DeploymentResource,
  nodes: RunningNode[],
  isCurrent: boolean,
): DeploymentResource {
  const release: Bag = { ...(resource.outputs?.release as Bag), ...lowestVersions(nodes) };
  // The date means that all nodes have got the release.
  if (!isCurrent) delete release.since;
  return { ...resource, outputs: { ...resource.outputs, release } };
}

/** The next preview then shows the upgrade from these versions. */
function withRunningVersions(upgrade: DeploymentResource, nodes: RunningNode[]): DeploymentResource {
  return withValues(upgrade, { environment: { ...(upgrade.inputs?.environment as Bag), ...lowestVersions(nodes) } });
}

function lowestVersions(nodes: RunningNode[]): Bag {
  const lowest = (part: "talos" | "kubernetes") => nodes.map((node) => node[part]).sort(compareVersions)[0];
  return { talos: lowest("talos"), kubernetes: lowest("kubernetes") };
}
