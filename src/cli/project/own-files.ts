/**
 * Separates the errors in the stack files that a command needs from those in other clusters' files, so that the command
 * can still read or repair its clusters.
 */
import { join } from "node:path";
import { checkFile } from "../../config/check-file.ts";
import type { StackFiles } from "../../config/load.ts";
import { ConfigError, describe, type Problem } from "../../config/problems.ts";
import { checkOwnFiles, type Purpose } from "../../program/plan/neighbor-files.ts";
import { type ClusterPlan, checkCluster } from "../../program/plan/plan.ts";
import type { Site } from "../../program/plan/site.ts";
import type { Folders } from "./folders.ts";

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
