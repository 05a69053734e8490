/** Separates the problems of the clusters that a command reads or rescues from those of their neighbors. */
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { checkFile, sharedFile } from "../../config/check-file.ts";
import type { ClusterConfig } from "../../config/cluster.ts";
import { checkStackFiles, clusterStacksIn, type StackFiles, stackFileName } from "../../config/load.ts";
import { ConfigError, describe, type Problem } from "../../config/problems.ts";
import { sharedStack } from "../../stacks/names.ts";
import { type ClusterPlan, checkCluster } from "../../stacks/plan/plan.ts";
import type { Site } from "../../stacks/plan/site.ts";
import type { Folders } from "./folders.ts";
import { usableFiles } from "./usable-files.ts";

/** `rescue` also runs the program of the cluster, so a conflict with a neighbor still stops it. */
export type Purpose = "read" | "rescue";

type CheckedFiles = ReturnType<typeof checkStackFiles> & {
  /** Problems of other clusters, which don't stop the command. */
  ignored: Problem[];
};

/**
 * Like `checkStackFiles`, but only the files of `stacks` and `shared` must be valid. Another cluster with an invalid file
 * has the settings that are still known. Without any it is left out, like a cluster that a program defines.
 */
export function checkOwnFiles(folders: Folders, stacks: readonly string[], purpose: Purpose): CheckedFiles {
  const checked = checkStackFiles(folders.project);
  const { shared, clusters, problems } = checked;
  if (!shared || problems.length === 0) return { ...checked, ignored: [] };
  const neighbors = clusterStacksIn(folders.project).filter((stack) => !stacks.includes(stack));
  const problemsIn = (file: string) => checkFile(join(folders.project, file), file).problems;
  const ownFiles = [sharedFile, ...stacks.map(stackFileName)];
  const isOwn = (problem: Problem): boolean => {
    const { file = sharedFile, value } = problem;
    // `after` and `netboot` are also reported if they name a cluster whose file cannot be read.
    return ownFiles.includes(file) && (problemsIn(file).includes(problem) || !neighbors.includes(String(value)));
  };
  const copies = usableFiles(folders).clusters;
  const invalid = neighbors.filter((stack) => problemsIn(stackFileName(stack)).length > 0);
  const versions = invalid.map((stack) => ({ stack, copy: copies[stack], validPart: clusters[stack] }));
  const isNeeded = (neighbor: Versions) => stacks.some((stack) => needsFile(clusters[stack], neighbor));
  if (purpose === "rescue" && versions.some(isNeeded)) return { ...checked, ignored: [] };
  for (const neighbor of versions) {
    // `shared` deletes the images that no cluster needs. It asks the state of a cluster that it has no settings of.
    const isDeployingShared = purpose === "rescue" && stacks.includes(sharedStack);
    const config = isDeployingShared ? undefined : settingsFor(purpose, neighbor);
    if (config) clusters[neighbor.stack] = config;
    else delete clusters[neighbor.stack];
  }
  return { ...checked, problems: problems.filter(isOwn), ignored: problems.filter((problem) => !isOwn(problem)) };
}

/** The known versions of an invalid file. */
interface Versions {
  /** The version that an earlier command has left on this machine, which can be months old. */
  copy?: ClusterConfig;
  /** The file without its mistakes; undefined if it cannot be parsed. */
  validPart?: ClusterConfig;
}

/** A rescue also deploys the pending edits of its cluster, so it compares them with the neighbor's current settings. */
function settingsFor(purpose: Purpose, neighbor: Versions): ClusterConfig | undefined {
  return purpose === "read" || isCurrent(neighbor) ? neighbor.copy : (neighbor.validPart ?? neighbor.copy);
}

/** Returns whether the copy has the same machines and addresses as the file. */
function isCurrent({ copy, validPart }: Versions): boolean {
  const keys = [
    "id",
    "name",
    "release",
    "network",
    "controlPlanes",
    "workers",
    "overrides",
    "metal",
    "downstream",
  ] as const;
  return Boolean(copy && validPart && keys.every((key) => isDeepStrictEqual(copy[key], validPart[key])));
}

/** Tinkerbell boots the machines of other stacks, and the templates of downstream clusters depend on those of the others. */
function needsFile(own: ClusterConfig | undefined, neighbor: Versions): boolean {
  return own?.addons.tinkerbell ? !isCurrent(neighbor) : Boolean(own?.downstream && !neighbor.copy);
}

/** @throws ConfigError with the problems of `stacks` and `shared` */
export function readOwnFiles(
  folders: Folders,
  stacks: readonly string[],
  purpose: Purpose,
): { files: StackFiles; ignored: Problem[] } {
  const { shared, clusters, created, problems, ignored } = checkOwnFiles(folders, stacks, purpose);
  if (!shared || problems.length > 0) throw new ConfigError([...problems, ...ignored]);
  return { files: { shared, clusters, created }, ignored };
}

/** Plans a cluster for a command that only reads it. Problems that it would not have without its neighbors are ignored. */
export function checkForReading(
  stack: string,
  site: Site,
): { plan?: ClusterPlan; problems: Problem[]; ignored: Problem[] } {
  const { plan, problems } = checkCluster(stack, site);
  const config = site.clusters[stack];
  if (problems.length === 0 || !config) return { plan, problems, ignored: [] };
  const alone = checkCluster(stack, { shared: site.shared, clusters: { [stack]: config } });
  const own = new Set(alone.problems.map(describe));
  return {
    plan: plan ?? alone.plan,
    problems: problems.filter((problem) => own.has(describe(problem))),
    ignored: problems.filter((problem) => !own.has(describe(problem))),
  };
}

/** Returns the files that have the problems. */
export function filesWith(problems: readonly Problem[]): string[] {
  return [...new Set(problems.flatMap(({ file }) => file ?? []))];
}

/** Returns the invalid files among those with ignored problems. They must not replace their copies in the engine's folder. */
export function invalidFiles({ project }: Folders, ignored: readonly Problem[]): string[] {
  return filesWith(ignored).filter((file) => checkFile(join(project, file), file).problems.length > 0);
}

/** Returns the one warning about ignored problems; none without any. */
export function ignoredWarnings(ignored: readonly Problem[]): string[] {
  const files = filesWith(ignored);
  return files.length > 0 ? [`ignoring errors in ${files.join(", ")}; a preview lists them`] : [];
}

export function warnOfIgnored(ignored: readonly Problem[]): void {
  for (const warning of ignoredWarnings(ignored)) process.stderr.write(`warning: ${warning}\n`);
}
