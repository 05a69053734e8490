/** Reads the stack files of a folder and reports the problems of all of them together. */
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { checkFile, readPatchFile, sharedFile, stackOf } from "./check-file.ts";
import { type Checked, checkCluster, clusterKey, sharedKey } from "./check-value.ts";
import { type ClusterConfig, clusterSchema } from "./cluster.ts";
import { aboutSettingsOf } from "./hint-context.ts";
import { netbootStackProblems } from "./netboot.ts";
import { ConfigError, locate, type Problem } from "./problems.ts";
import { programClusters } from "./program-clusters.ts";
import type { SharedConfig } from "./shared.ts";
import { unknownName } from "./shared-rules.ts";
import { readChartFolder } from "./site-files.ts";

export { clusterKey, sharedKey } from "./check-value.ts";

export interface StackFiles {
  shared: SharedConfig;
  /** By stack name. */
  clusters: Record<string, ClusterConfig>;
  /** Time in milliseconds at which each stack file got its content, by stack name. @default unknown */
  created?: Readonly<Record<string, number>>;
}

/**
 * The configuration of a folder and its problems. If there are problems, only use the configuration to find more of
 * them: invalid values are omitted.
 */
interface CheckedStackFiles extends Pick<StackFiles, "clusters"> {
  /** Undefined if `Pulumi.shared.yaml` is missing or cannot be read. */
  shared?: SharedConfig;
  created: Record<string, number>;
  problems: Problem[];
  /** Files without a cluster, by stack name. That is only a problem for a run that needs the cluster in the file. */
  missingClusters: Map<string, Problem>;
}

/** A cluster that a program defines instead of its stack file. */
interface GivenCluster {
  stack: string;
  /** Content of `orrery:cluster`. */
  value: unknown;
}

export function stackFileName(stack: string): string {
  return `Pulumi.${stack}.yaml`;
}

/**
 * Reads every `Pulumi.<stack>.yaml` of a folder.
 * @throws ConfigError with all problems of all files
 */
export function readStackFiles(folder: string): StackFiles {
  const { problems, shared, clusters, created } = checkStackFiles(folder);
  if (!shared || problems.length > 0) throw new ConfigError(problems);
  return { shared, clusters, created };
}

/**
 * Reads every `Pulumi.<stack>.yaml` of a folder, and returns the valid parts with all problems.
 * @param given a cluster that is defined in code, or "none" to use only the files. @default the clusters that the
 * Orrery command has read from the site's program
 */
export function checkStackFiles(folder: string, given?: GivenCluster | "none"): CheckedStackFiles {
  // No prototype, so that `constructor` is an unknown stack like any other name.
  const checked: CheckedStackFiles = {
    clusters: Object.create(null),
    created: Object.create(null),
    problems: misnamedFiles(folder).map(({ file, right }) => ({ file, path: "", message: `must be called ${right}` })),
    missingClusters: new Map(),
  };
  for (const file of stackFilesIn(folder)) {
    const result = checkFile(join(folder, file), file);
    checked.problems.push(...result.problems);
    if (result.missingCluster) checked.missingClusters.set(stackOf(file), result.missingCluster);
    if (result.shared) checked.shared = result.shared;
    if (result.cluster) {
      checked.clusters[stackOf(file)] = result.cluster;
      checked.created[stackOf(file)] = statSync(join(folder, file)).mtimeMs;
    }
  }
  if (typeof given === "object") addGiven(checked, given, folder);
  for (const [stack, value] of given ? [] : programClusters(folder)) {
    if (checked.missingClusters.has(stack)) aboutSettingsOf(stack, () => addGiven(checked, { stack, value }, folder));
  }
  if (
    !checked.shared &&
    !checked.problems.some(({ file }) => file === sharedFile) &&
    !renameHint(folder, stackOf(sharedFile))
  ) {
    checked.problems.push({
      file: sharedFile,
      path: "",
      message: "does not exist",
      allowed: `a file with ${sharedKey}`,
    });
  }
  checked.problems.push(...predecessorProblems(checked.clusters, [...checked.missingClusters.keys()]));
  for (const stack of Object.keys(checked.clusters)) {
    checked.problems.push(...locate(netbootStackProblems(stack, checked.clusters), stackFileName(stack), clusterKey));
  }
  return checked;
}

/** Checks a cluster that a program defines. @param folder with the patches, manifests and charts that it refers to */
export function checkGiven({ stack, value }: GivenCluster, folder: string): Checked<ClusterConfig> {
  const readPatch = (name: string) => readPatchFile(join(folder, name));
  const readChart = (name: string) => readChartFolder(join(folder, name));
  return checkCluster(value, stackFileName(stack), stack, undefined, readPatch, readChart);
}

function addGiven(checked: CheckedStackFiles, { stack, value }: GivenCluster, folder: string): void {
  const file = stackFileName(stack);
  if (stack in checked.clusters) {
    const hint = `remove ${clusterKey} from the file, or omit the arguments`;
    checked.problems.push({ file, path: "config", message: "defines the same cluster as the program", hint });
    return;
  }
  const { config, problems } = checkGiven({ stack, value }, folder);
  checked.problems.push(...problems);
  checked.missingClusters.delete(stack);
  if (config) checked.clusters[stack] = config;
}

/** Checks `after` and `soak`. Clusters that wait for each other, or for a missing one, never get a new release. */
function predecessorProblems(clusters: Record<string, ClusterConfig>, ofPrograms: string[]): Problem[] {
  return Object.entries(clusters).flatMap(([stack, { after, soak }]) => {
    if (after === undefined) {
      if (soak === clusterSchema.shape.soak.parse(undefined)) return [];
      const unused = { path: "soak", value: soak, message: "has no effect without after" };
      return locate([{ ...unused, hint: "set after, or remove it" }], stackFileName(stack), clusterKey);
    }
    if (after === stack) {
      const own = { path: "after", value: after, message: "a cluster cannot wait for itself" };
      return locate([{ ...own, hint: "name another cluster, or remove it" }], stackFileName(stack), clusterKey);
    }
    const others = [...Object.keys(clusters), ...ofPrograms].filter((name) => name !== stack);
    const problems = unknownName("after", after, "cluster", others);
    const waiting = [stack];
    for (let next: string | undefined = after; next && !waiting.includes(next); next = clusters[next]?.after) {
      waiting.push(next);
    }
    if (problems.length === 0 && clusters[waiting.at(-1) ?? ""]?.after === stack) {
      const message = `clusters wait for each other: ${[...waiting, stack].join(" -> ")}`;
      problems.push({ path: "after", value: after, message, hint: "remove after from one of them" });
    }
    return locate(problems, stackFileName(stack), clusterKey);
  });
}

/**
 * Returns misspelled stack files, which Pulumi would not read: `Pulumi.luna.yml`, `pulumi.luna.yaml`,
 * `Pulumi.luna.yaml.txt`.
 */
function misnamedFiles(folder: string): { file: string; right: string }[] {
  return readdirSync(folder).flatMap((file) => {
    const [, stack] = file.match(/^pulumi[._-]([^.].*?)\.ya?ml(?:\.txt)?$/i) ?? [];
    const right = stack && stackFileName(stack);
    return right === undefined || right === file ? [] : [{ file, right }];
  });
}

/** Returns the next step for a stack whose file has another spelling; undefined without such a file. */
export function renameHint(folder: string, stack: string): string | undefined {
  const found = misnamedFiles(folder).find(({ right }) => right === stackFileName(stack));
  return found && `rename ${found.file} to ${found.right}`;
}

export function stackFilesIn(folder: string): string[] {
  return readdirSync(folder)
    .filter((name) => /^Pulumi\.[^.].*\.yaml$/.test(name))
    .sort();
}

export function stacksIn(folder: string): string[] {
  return stackFilesIn(folder).map(stackOf);
}

/** Returns the stacks with a file other than `shared`, even if the file is invalid or defines no cluster. */
export function clusterStacksIn(folder: string): string[] {
  return stackFilesIn(folder).flatMap((file) => (file === sharedFile ? [] : stackOf(file)));
}

/** Returns the files with patches or manifests that the stack files of a folder name: their texts by path in the folder. */
export function patchFilesIn(folder: string): Map<string, string> {
  const files = stackFilesIn(folder).flatMap((file) => [...(checkFile(join(folder, file), file).patchFiles ?? [])]);
  return new Map(files.flatMap(([name, { text }]) => (text === undefined ? [] : [[name, text] as const])));
}

/** Returns the folders with charts that the stack files of a folder name: their files by path in the folder. */
export function chartFoldersIn(folder: string): Map<string, Map<string, Buffer>> {
  const charts = stackFilesIn(folder).flatMap((file) => [...(checkFile(join(folder, file), file).chartFolders ?? [])]);
  return new Map(charts.flatMap(([name, { files }]) => (files ? [[name, files] as const] : [])));
}
