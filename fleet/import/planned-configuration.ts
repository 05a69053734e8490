/** Compares the configurations of running nodes with those of a plan, without any real secret. */
import { machineRequirements } from "../../catalogue/addon-plan.ts";
import { installerOf } from "../../components/talos-image/image-plan.ts";
import { minorNumber, supportedTalos } from "../../config/compatibility.ts";
import type { NodePlan } from "../../facts/facts.ts";
import { generationOf } from "../../machines/config/checks/index.ts";
import { documentForm, formOf } from "../../machines/config/forms/versions.ts";
import { printedConfiguration } from "../../machines/config/printed-configuration.ts";
import { generate } from "../../machines/config/talosctl-generate.ts";
import { changedPathsOf, documentsOf } from "../../operations/configuration/configuration-diff.ts";
import type { RunningNode } from "../../operations/import/running-node.ts";
import type { ClusterPlan } from "../../stacks/plan/plan.ts";

export function plannedConfiguration(plan: ClusterPlan, name: string): string {
  const node = nodeOf(plan, name);
  const context = { ...plan, requirements: machineRequirements(plan.addons) };
  return printedConfiguration(context, node, installerOf(plan.facts.release, node));
}

/** Returns the configuration that Talos generates for a node's role without any patch. */
export function plainConfiguration(plan: ClusterPlan, name: string): string {
  return generate(generationOf(plan.facts, nodeOf(plan, name)), []).text ?? "";
}

/**
 * Returns the Talos version whose format a control plane's configuration has. A cluster keeps the format that it was
 * created with, and only its state has recorded the version.
 */
export function formatOf(plan: ClusterPlan, { name, talos, configuration }: RunningNode): string {
  if (documentsOf(configuration).some(({ kind }) => kind === "KubeAPIServerCAConfig")) return documentForm;
  const newest = formOf(talos, talos);
  const older = supportedTalos.filter((minor) => minorNumber(minor) < minorNumber(newest));
  const versions = [newest, ...older.toReversed().map((minor) => `v${minor}.0`)];
  const differences = versions.map((configurationVersion) => {
    try {
      const planned = plannedConfiguration({ ...plan, facts: { ...plan.facts, configurationVersion } }, name);
      return changedPathsOf(configuration, planned).length;
    } catch {
      // The patches do not fit this format.
      return Number.POSITIVE_INFINITY;
    }
  });
  return versions[differences.indexOf(Math.min(...differences))] ?? newest;
}

function nodeOf({ facts }: ClusterPlan, name: string): NodePlan {
  return facts.nodes.find((node) => node.name === name) as NodePlan;
}
