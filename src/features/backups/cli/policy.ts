/** The command `backup --policy`. */

import { type ProjectRequest, UsageError } from "../../../cli/command-line/arguments.ts";
import { requireCluster, withStoredCluster } from "../../../cli/context/with-cluster.ts";
import type { Terminal } from "../../../cli/progress/terminal.ts";
import { findDownstream } from "../../../cli/project/downstream-names.ts";
import { foldersOf, projectFolder } from "../../../cli/project/folders.ts";
import { readOwnFiles } from "../../../cli/project/own-files.ts";
import { accessPolicy } from "../operations/access-policy.ts";
import { bucketOf, withBackupAddons } from "../plan/settings.ts";

/** Needs no state, unless a program has the settings of the cluster. */
export async function policyOf(name: string, request: ProjectRequest, terminal: Terminal): Promise<object> {
  const project = projectFolder(request);
  const downstream = findDownstream(project, name);
  const stack = downstream?.stack ?? name;
  requireCluster(project, stack);
  const { shared, clusters } = readOwnFiles(foldersOf(project, request.lab), [stack], "read").files;
  const config =
    clusters[stack] ??
    (await withStoredCluster(stack, request, terminal, async ({ clusterState }) => clusterState.settings));
  const settings = config && bucketOf(withBackupAddons(config, shared));
  if (!settings) throw new UsageError(`cluster ${stack} has no bucket; see docs/backups.md#set-up-backups`);
  if (downstream && !Object.hasOwn(config.downstream?.clusters ?? {}, downstream.cluster))
    throw new UsageError(`cluster ${stack} has no downstream cluster ${downstream.cluster}`);
  return accessPolicy(settings.bucket, config.name ?? stack, downstream?.cluster);
}
