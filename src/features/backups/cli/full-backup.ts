/** The command `backup`: etcd, the data, and the recovery file. A part that fails does not stop the others. */

import { NotDeployed } from "../../../cli/backend/missing-stack.ts";
import { isBadInput, UsageError } from "../../../cli/command-line/arguments.ts";
import { RefusedError } from "../../../cli/conditions/condition-reader.ts";
import { type ClusterCommand, withStoredCluster } from "../../../cli/context/with-cluster.ts";
import { withSite } from "../../../cli/context/with-site.ts";
import type { Terminal } from "../../../cli/progress/terminal.ts";
import { usableFiles } from "../../../cli/project/usable-files.ts";
import { orrery } from "../../../config/command-name.ts";
import type { ClusterConfig } from "../../../config/index.ts";
import { messageOf } from "../../../model/message.ts";
import { isRehearsal, rehearsalText } from "../../../operations/snapshots/rehearsal.ts";
import { backUpItems } from "../operations/data/back-up-items.ts";
import { backupsIn, itemId } from "../operations/data/record.ts";
import { acceptStates } from "./accept-states.ts";
import { backUp } from "./commands.ts";
import { markLostVolumes, withDataContext } from "./data-context.ts";
import { chosenItems } from "./drill-data.ts";
import { hasSiteBackup, type SaveRequest, saveRecoveryFile } from "./recovery-file.ts";

interface FullBackup {
  cluster?: string;
  /** Stacks whose older states are now the current ones. */
  accepted?: string[];
  snapshot?: string;
  /** Volumes, databases and other items with a new backup. */
  data?: string[];
  recoveryFile?: string;
}

interface Acceptance {
  /** Whether the current data replaces all that was backed up before. @default false */
  acceptsData?: boolean;
  /** Limits that to these items. @default all */
  item?: readonly string[];
}

/** @param cluster undefined only saves the recovery file */
export async function fullBackup(
  cluster: string | undefined,
  request: SaveRequest & Acceptance,
  terminal: Terminal,
): Promise<FullBackup> {
  if (isRehearsal()) throw new UsageError(`${rehearsalText}, so it takes no backups`);
  const older = request.acceptsStates ? await withSite(request, (engine) => acceptStates(engine, cluster)) : [];
  const accepted = older.length > 0 ? older : undefined;
  if (cluster === undefined) {
    const recoveryFile = await saveRecoveryFile(request);
    if (recoveryFile || accepted) return { accepted, recoveryFile };
    throw new NotDeployed("the site has no bucket or no deployed stack; name a cluster, or add --to <path>");
  }
  const errors: string[] = [];
  const failed = (error: unknown): undefined => {
    if (isBadInput(error) || error instanceof RefusedError) throw error;
    errors.push(messageOf(error));
  };
  const etcd = await backUp(cluster, request, terminal).catch(failed);
  // The first part has printed the warnings about the cluster.
  const ofData = (found: ClusterCommand) => backUpData({ ...found, log: terminal.log }, errors, request);
  const data = await withStoredCluster(cluster, request, { ...terminal, log() {} }, ofData).catch(failed);
  const recoveryFile = await saveRecoveryFile(request).catch((error: unknown): undefined => {
    if (request.to || hasSiteBackup(request)) failed(error);
    else terminal.log(`warning: no new recovery file: ${messageOf(error)}`);
  });
  const result = { ...etcd, accepted, data, recoveryFile };
  if (errors.length === 0) return result;
  for (const line of backupLines(result)) terminal.log(line);
  throw new Error([...new Set(errors)].join("\n"));
}

function backUpData(
  found: ClusterCommand,
  errors: string[],
  { acceptsData, item = [] }: Acceptance,
): Promise<string[] | undefined> {
  errors.push(...undeployedItems(found));
  const downstream = found.downstream && { name: found.downstream.cluster };
  const rules = { acceptRisks: settingsOf(found)?.acceptRisks, downstream };
  return withDataContext(found, async (context) => {
    const accepted = acceptsData ? chosenItems(context.items, item) : [];
    await markLostVolumes(found, context);
    return backUpItems(found.cluster, context.items, context, errors, { ...rules, accepted });
  });
}

function settingsOf({ clusterState }: ClusterCommand): ClusterConfig | undefined {
  const { name, engine } = clusterState.stack;
  return usableFiles(engine.folders).clusters[name];
}

/** Returns errors for the items that the stack file lists, but that no `up` has given backups yet. */
function undeployedItems(found: ClusterCommand): string[] {
  const { clusterState, downstream } = found;
  const { name } = clusterState.stack;
  const config = settingsOf(found);
  const setting = (downstream ? config?.downstream?.clusters[downstream.cluster] : config)?.backup || {};
  const deployed = backupsIn(clusterState.outputs, downstream?.cluster)?.items.map(itemId) ?? [];
  return (["volume", "database", "secret"] as const)
    .flatMap((kind) => (setting[`${kind}s`] ?? []).map((place) => `${kind} ${place}`))
    .filter((id) => !deployed.includes(id))
    .map(
      (id) => `cannot back up ${id}: its entry in the setting backup is not deployed; run \`${orrery(`up ${name}`)}\``,
    );
}

export function backupLines({ accepted = [], snapshot, data = [], recoveryFile }: FullBackup): string[] {
  return [
    ...accepted.map((stack) => `accepted the older state of stack ${stack}`),
    ...data.map((item) => `backed up ${item}`),
    ...(recoveryFile ? [`saved the recovery file as ${recoveryFile}`] : []),
    ...(snapshot ? [`saved an etcd snapshot as ${snapshot}`] : []),
  ];
}
