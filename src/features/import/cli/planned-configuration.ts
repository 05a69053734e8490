/** Compares the configurations of running nodes with those of a plan, without any real secret. */

import { installerOf } from "../../../../components/talos-image/image-plan.ts";
import { machineRequirements } from "../../../addons/plan/addon-plan.ts";
import { minorNumber, supportedTalos } from "../../../config/compatibility.ts";
import { defaultTimeServer } from "../../../config/default-time-servers.ts";
import type { DeployedNode, NodePlan } from "../../../model/facts.ts";
import type { ClusterPlan } from "../../../program/plan/plan.ts";
import { changedPathsOf, documentsOf, mainDocumentOf } from "../../../talos/config/configuration-diff.ts";
import { documentForm, formOf } from "../../../talos/config/forms/versions.ts";
import { listAt } from "../../../talos/config/patches/stack-patches.ts";
import { printedConfiguration } from "../../../talos/config/printed-configuration.ts";
import type { PatchContext } from "../../../talos/config/types.ts";
import type { RunningNode } from "../operations/running-node.ts";

export function plannedConfiguration(plan: ClusterPlan, name: string, form: Partial<PatchContext> = {}): string {
  const node = nodeOf(plan, name);
  const context = { ...plan, ...form, requirements: machineRequirements(plan.addons) };
  return printedConfiguration(context, node, installerOf(plan.facts.release, node));
}

/** Returns the record for the state with which a node keeps Talos' default NTP server, if its configuration names it. */
export function timeRecordOf(configuration: string): Pick<DeployedNode, "allowsDefaultTime"> {
  const servers = listAt<string>(mainDocumentOf(configuration), "machine.time.servers");
  return servers.includes(defaultTimeServer) ? {} : { allowsDefaultTime: true };
}

/**
 * Returns the Talos version whose format a control plane's configuration has. A cluster keeps the format that it was
 * created with, and only its state has recorded the version.
 */
export function formatOf(plan: ClusterPlan, { name, talos, configuration }: RunningNode): string {
  if (documentsOf(configuration).some(({ kind }) => kind === "KubeAPIServerCAConfig")) return documentForm;
  const versions = olderFormats(talos);
  const differences = versions.map((configurationVersion) => {
    try {
      const planned = plannedConfiguration({ ...plan, facts: { ...plan.facts, configurationVersion } }, name);
      return changedPathsOf(configuration, planned).length;
    } catch {
      // The patches do not fit this format.
      return Number.POSITIVE_INFINITY;
    }
  });
  return versions[differences.indexOf(Math.min(...differences))] ?? talos;
}

/** Returns the formats with older keys that a Talos version reads, the newest first. */
export function olderFormats(talos: string): string[] {
  const newest = formOf(talos, talos);
  const older = supportedTalos.filter((minor) => minorNumber(minor) < minorNumber(newest));
  return [newest, ...older.toReversed().map((minor) => `v${minor}.0`)];
}

function nodeOf({ facts }: ClusterPlan, name: string): NodePlan {
  return facts.nodes.find((node) => node.name === name) as NodePlan;
}
