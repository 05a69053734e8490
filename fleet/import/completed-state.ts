/** The last step of an import: corrects what the program could not know, and removes the mark of an unfinished import. */

import { compareVersions } from "../../config/compatibility.ts";
import type { ClusterConfig } from "../../config/index.ts";
import { isObject } from "../../config/is-object.ts";
import { types } from "../../facts/resource-types.ts";
import { isPartOf } from "../../facts/urn.ts";
import type { RunningNode } from "../../operations/import/running-node.ts";
import { bootstrapProgram } from "../../operations/nodes/bootstrap-request.ts";
import { runsInstaller, versionsIn } from "../../operations/picture/configured-versions.ts";
import { storedSystem } from "../../operations/picture/running-differences.ts";
import { deployedOf } from "../state/deployed.ts";
import {
  type Bag,
  type DeploymentResource,
  type ExportedState,
  resourcesOf,
  without,
  withResources,
  withValues,
} from "../state/format.ts";

/** Removes the mark, and corrects what the program could not know. */
export function completed(
  state: ExportedState,
  nodes: RunningNode[],
  planned: DeploymentResource[],
  config?: ClusterConfig,
): ExportedState {
  const lowest = (part: "talos" | "kubernetes") => nodes.map((node) => node[part]).sort(compareVersions)[0];
  const deployed = deployedOf(state);
  const runsRelease = nodes.every((node) => {
    const stored = storedSystem(deployed, node.name, config);
    if (!stored || stored.kubernetes !== node.kubernetes) return false;
    const running = { ...versionsIn(node.configuration), talos: node.talos, schematic: node.schematic };
    return runsInstaller(running, stored.talos, stored.installer);
  });
  const resources = resourcesOf(state).map((each) => {
    if (isPartOf(each.urn, types.talosCluster, types.localCommand)) {
      return withValues(each, { create: bootstrapProgram });
    }
    if (each.type === types.helmRelease) {
      // Hooks compare the next values with these. The deployed ones are unknown, so the next `up` applies them once.
      const { values } = planned.find(({ urn }) => urn === each.urn)?.inputs ?? {};
      return {
        ...each,
        inputs: { ...each.inputs, values: isObject(values) ? values : {} },
        initErrors: ["it was imported"],
      };
    }
    // A `Cluster` records its outputs in the deletion guard.
    const hasRelease = each.type === types.stack || (each.type === types.deletionGuard && each.outputs?.release);
    if (!hasRelease || nodes.length === 0) return each;
    // If the nodes run other versions than the release, this is the state of an interrupted upgrade.
    const release: Bag = {
      ...(each.outputs?.release as Bag),
      talos: lowest("talos"),
      kubernetes: lowest("kubernetes"),
    };
    // The date means that all nodes have got the release.
    if (!runsRelease) delete release.since;
    return { ...each, outputs: { ...each.outputs, release } };
  });
  const marks = resources.filter(({ type }) => type === types.unfinishedImport).map(({ urn }) => urn);
  return without(withResources(state, resources), marks);
}
