/** Plans clusters with patches, and generates their configurations with the real `talosctl`. */
import assert from "node:assert/strict";
import { parseAllDocuments } from "yaml";
import { machineRequirements } from "../../../../src/addons/plan/addon-plan.ts";
import { describe } from "../../../../src/config/problems.ts";
import { checkCluster } from "../../../../src/program/plan/plan.ts";
import { generationOf } from "../../../../src/talos/config/checks/index.ts";
import { folded } from "../../../../src/talos/config/forms/fold.ts";
import { clusterPatches } from "../../../../src/talos/config/patches/patches.ts";
import { generate } from "../../../../src/talos/config/talosctl-generate.ts";
import { externalNetwork, testCluster, testShared } from "../../../support/site.ts";

const extensions = [{ name: "siderolabs/iscsi-tools" }, { name: "siderolabs/util-linux-tools" }];
const release = (talos: string, kubernetes: string, cilium: string) => ({
  talos,
  kubernetes,
  cilium,
  image: { source: "factory" },
  extensions,
});

export const shared = testShared({
  releases: {
    stable: release("v1.13.9", "1.35.12", "1.19.11"),
    old: release("v1.11.5", "1.32.10", "1.18.4"),
    next: release("v1.14.1", "1.36.8", "1.20.5"),
  },
});

/** Plans a cluster with one control plane, unless the value has other nodes. Paths are relative to the cluster. */
export function planned(value: Record<string, unknown>) {
  const config = testCluster({ network: externalNetwork, controlPlanes: { count: 1 }, workers: {}, ...value });
  const { plan, problems } = checkCluster("sol", { shared, clusters: { sol: config } });
  const lines = problems.map((problem) => describe(problem).replace("Pulumi.sol.yaml: orrery:cluster.", ""));
  return { plan, problems: lines, warnings: plan?.patchWarnings ?? [] };
}

/** Returns the problems and warnings for patches of all nodes, without the path of the list. */
export function findings(patches: object[], value: Record<string, unknown> = {}): string[] {
  const { problems, warnings } = planned({ ...value, machine: { ...(value.machine as object), patches } });
  return [...problems, ...warnings.map((text) => `warning: ${text}`)].map((text) =>
    text.replace("machine.patches", ""),
  );
}

/** Returns the main document of a node, by default the first one, with older keys for all settings. */
// biome-ignore lint/suspicious/noExplicitAny: tests read any part of it
export function generated(value: Record<string, unknown>, name?: string): any {
  return folded(generatedDocuments(value, name))[0];
}

/** @param configurationVersion form of the cluster; by default that of a new one */
export function generatedDocuments(value: Record<string, unknown>, name?: string, configurationVersion?: string) {
  const { plan, problems } = planned(value);
  if (plan && configurationVersion) plan.facts.configurationVersion = configurationVersion;
  assert.deepEqual(problems, []);
  const node = plan?.facts.nodes.find((each) => each.name === (name ?? each.name));
  assert.ok(plan && node);
  const texts = clusterPatches({ ...plan, requirements: machineRequirements(plan.addons) })(node, "installer:v1");
  const patches = texts.map((text) => parseAllDocuments(text)[0]?.toJS());
  const { text = "", error } = generate(generationOf(plan.facts, node), patches);
  assert.equal(error, undefined);
  return parseAllDocuments(text).map((each) => each.toJS());
}

export const document = (kind: string, rest: object) => ({ apiVersion: "v1alpha1", kind, ...rest });
