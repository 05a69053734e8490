/** The stack files for the commands that must also work while some of them are invalid. */
import { join } from "node:path";
import { checkFile, sharedFile } from "../../config/check-file.ts";
import type { ClusterConfig, SharedConfig } from "../../config/index.ts";
import { checkStackFiles, clusterStacksIn, stackFileName, stackFilesIn } from "../../config/load.ts";
import type { Problem } from "../../config/problems.ts";
import { validVersion } from "../../program/plan/neighbor-files.ts";
import { type ClusterPlan, checkCluster } from "../../program/plan/plan.ts";
import type { Folders } from "./folders.ts";

export interface UsableFiles {
  /** Absent if no valid version is known. */
  shared?: SharedConfig;
  problems: Problem[];
  /** Stacks with a file other than `shared`. */
  stacks: string[];
  /** The functions below also use clusters that the caller adds. */
  clusters: Record<string, ClusterConfig>;
  /** Invalid files that must not replace their copies in the engine's working directory. */
  skipped: string[];
  /** Returns the settings of a stack, also if it no longer has a file. */
  configOf: (stack: string) => ClusterConfig | undefined;
  /** Returns the plan of a stack, and adds its problems. */
  planOf: (stack: string) => ClusterPlan | undefined;
}

/** Instead of an invalid or missing file, uses the copy that an earlier command has left on this machine. */
export function usableFiles({ project, work }: Folders): UsableFiles {
  const { problems } = checkStackFiles(project);
  const usable = (file: string) => validVersion({ project, work }, file);
  const clusters: UsableFiles["clusters"] = Object.create(null);
  const configOf = (stack: string) => clusters[stack] ?? usable(stackFileName(stack))?.cluster;
  const skipped = stackFilesIn(project).filter((file) => {
    const { problems: own, shared, cluster } = checkFile(join(project, file), file);
    // Without an earlier copy, a file that can be parsed still provides its credentials.
    return own.length > 0 && (usable(file) !== undefined || !(shared ?? cluster));
  });
  const shared = usable(sharedFile)?.shared;
  const stacks = clusterStacksIn(project);
  for (const stack of stacks) {
    const config = configOf(stack);
    if (config) clusters[stack] = config;
  }
  const planOf = (stack: string) => {
    if (!shared || !clusters[stack]) return undefined;
    const checked = checkCluster(stack, { shared, clusters });
    problems.push(...checked.problems);
    return checked.plan;
  };
  return { shared, problems, stacks, clusters, skipped, configOf, planOf };
}
