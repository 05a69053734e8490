/** Clusters that a program defines with `new Cluster(name, args)`. Their states have the settings instead of a stack file. */

import { join } from "node:path";
import { checkFile } from "../../config/check-file.ts";
import type { ClusterConfig } from "../../config/cluster.ts";
import { cliWithoutStack, programCommandsPage } from "../../config/command-name.ts";
import { checkGiven, stackFileName } from "../../config/load.ts";
import type { Problem } from "../../config/problems.ts";
import { types } from "../../model/resource-types.ts";
import { revealed } from "../../model/secret-marks.ts";
import type { EngineStack } from "../engine/engine.ts";
import { type ExportedState, recordedOutputs, storedIn } from "../state/format.ts";

/** Returns whether a state is that of a `Cluster`. */
export function hasClusterComponent(state: ExportedState): boolean {
  return recordedOutputs(state) !== undefined || storedIn(state).has(types.cluster);
}

function argumentsIn(state: ExportedState): unknown {
  return storedIn(state).outputsOf(types.cluster)?.arguments;
}

/**
 * Returns the settings of the last `up` that has passed its checks; undefined if the state has none in plain text. Patch
 * files that no longer exist are left out, because no command configures a node with these settings.
 */
export function settingsIn(state: ExportedState, { name, engine }: EngineStack): ClusterConfig | undefined {
  const text = revealed(argumentsIn(state) ?? null);
  if (typeof text !== "string") return undefined;
  return checkGiven({ stack: name, value: JSON.parse(text) }, engine.folders.project).config;
}

/** Decrypts the settings that a stack has stored; undefined if it has none. */
export async function readSettings(stack: EngineStack): Promise<ClusterConfig | undefined> {
  return argumentsIn(stack.opened) ? settingsIn(await stack.state.read({ showSecrets: true }), stack) : undefined;
}

/** Adds a hint to the error for a stack file without a cluster, for a command that also accepts stored settings. */
export function withoutSettings(missing: Problem, stack: string): Problem {
  const hint = `restore it; if your program defines the cluster, run ${cliWithoutStack("pulumi")} up -s ${stack}, which stores its arguments in the state`;
  return { ...missing, hint: missing.hint ?? hint };
}

/** Like {@link withoutSettings}, for a command that plans a cluster or runs its program. */
export function withoutPlan(missing: Problem): Problem {
  const hint = `restore it; if your program defines the cluster, see ${programCommandsPage}`;
  return { ...missing, hint: missing.hint ?? hint };
}

/** Returns the problem of a stack file that leaves its cluster to a program; undefined for other files. */
export function missingCluster(project: string, stack: string): Problem | undefined {
  return checkFile(join(project, stackFileName(stack)), stackFileName(stack)).missingCluster;
}

/** For a stack that has no file, as in Pulumi Cloud without any configuration. */
export const emptyFileHint = "if your program defines the cluster, create the file with the line `config: {}`";
