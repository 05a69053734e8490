import { backupAddon } from "../../../addons/backup-store.ts";
import { select } from "../../../cli/cluster-state/stack-selection.ts";
import type { ProjectRequest } from "../../../cli/command-line/arguments.ts";
import { readProgramOffline } from "../../../cli/context/read-program.ts";
import { withStoredCluster } from "../../../cli/context/with-cluster.ts";
import type { Terminal } from "../../../cli/progress/terminal.ts";
import { fullName } from "../../../cli/project/downstream-names.ts";
import { projectFolder } from "../../../cli/project/folders.ts";
import { clusterStacksIn } from "../../../config/load.ts";
import { ConfigError } from "../../../config/problems.ts";
import { observe } from "../../../model/observation.ts";

/**
 * Returns the clusters whose stack file enables scheduled snapshots, including downstream clusters. States decide for
 * invalid files, and for programs that need a backend.
 */
export async function clustersWithStore(request: ProjectRequest, { options }: Terminal): Promise<string[]> {
  const project = projectFolder(request);
  const found: string[] = [];
  let undecided = clusterStacksIn(project);
  // A cluster has no state before its first `up`.
  await readProgramOffline(project);
  try {
    const { plans, withoutCluster } = select(project, { ...request, verb: "status", stacks: [] });
    for (const [stack, { addons, managed = [] }] of Object.entries(plans)) {
      if (addons.some(({ name }) => name === backupAddon)) found.push(stack);
      for (const { name, backups } of managed) if (backups) found.push(fullName({ stack, cluster: name }));
    }
    undecided = [...withoutCluster.keys()];
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error;
  }
  for (const name of undecided) {
    const hasJob = await observe(() =>
      withStoredCluster(name, request, { options, log() {} }, async ({ hasJob }) => hasJob),
    );
    // The caller reports a stack that cannot be read.
    if (!hasJob.isKnown || hasJob.value) found.push(name);
  }
  return found;
}
