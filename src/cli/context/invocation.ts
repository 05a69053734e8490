import { resolve } from "node:path";
import { setInvocation } from "../../config/hint-context.ts";
import { clusterStacksIn } from "../../config/load.ts";
import { shellWord } from "../../model/shell-word.ts";
import { siteFolder } from "../../setup/places.js";
import { missingCluster } from "../cluster-state/program-clusters.ts";
import type { ProjectRequest } from "../command-line/arguments.ts";

export interface HintRequest extends Partial<ProjectRequest> {
  /** Stacks that the command line names. @default none */
  stacks?: string[];
}

/** Records the user's `--lab`, `--folder` and stacks, so that the commands in all later hints include them. */
export function useInHints({ lab = false, folder, stacks = [] }: HintRequest, execTools?: string[]): void {
  // The lab changes the working directory.
  const project = resolve(folder ?? siteFolder() ?? ".");
  const clusters = clustersIn(project);
  const named = clusters.filter((stack) => stacks.includes(stack));
  const [first, second] = named.length > 0 ? named : clusters;
  const site = { folder: project, cwd: process.cwd() };
  setInvocation(
    { lab, folder: folder && shellWord(folder), cluster: second ? undefined : first, execTools, site },
    (stack) => clusters.includes(stack) && missingCluster(project, stack) !== undefined,
  );
}

function clustersIn(project: string): string[] {
  try {
    return clusterStacksIn(project);
  } catch {
    // The command reports a wrong folder, or creates it.
    return [];
  }
}
