/** The command `backup`: etcd, the data, and the recovery file. A part that fails does not stop the others. */

import { orrery } from "../../config/command-name.ts";
import { hintedStack } from "../../config/hint-context.ts";
import { messageOf } from "../../model/message.ts";
import { lossOf, readLosses } from "../../operations/backup/data/lost-causes.ts";
import { methodOf } from "../../operations/backup/data/methods.ts";
import { backupsIn, itemId } from "../../operations/backup/data/record.ts";
import type { BackupItem, DataContext } from "../../operations/backup/data/types.ts";
import { readClaim } from "../../operations/backup/data/volsync/claims.ts";
import { isRehearsal, rehearsalText } from "../../operations/backup/rehearsal.ts";
import { NotDeployed } from "../backend/missing-stack.ts";
import { isBadInput, UsageError } from "../command-line/arguments.ts";
import { RefusedError } from "../conditions/condition-reader.ts";
import { type ClusterCommand, withStoredCluster } from "../context/with-cluster.ts";
import type { Terminal } from "../progress/terminal.ts";
import { usableFiles } from "../project/usable-files.ts";
import { backUp } from "./commands.ts";
import { withDataContext } from "./data-context.ts";
import { hasSiteBackup, type SaveRequest, saveRecoveryFile } from "./recovery-file.ts";

interface FullBackup {
  cluster?: string;
  snapshot?: string;
  /** Volumes, databases and other items with a new backup. */
  data?: string[];
  recoveryFile?: string;
}

/** @param cluster undefined only saves the recovery file */
export async function fullBackup(
  cluster: string | undefined,
  request: SaveRequest & { acceptsData?: boolean },
  terminal: Terminal,
): Promise<FullBackup> {
  if (isRehearsal()) throw new UsageError(`${rehearsalText}, so it takes no backups`);
  if (cluster === undefined) {
    const recoveryFile = await saveRecoveryFile(request);
    if (recoveryFile) return { recoveryFile };
    throw new NotDeployed("the site has no bucket or no deployed stack; name a cluster, or add --to <path>");
  }
  const errors: string[] = [];
  const failed = (error: unknown): undefined => {
    if (isBadInput(error) || error instanceof RefusedError) throw error;
    errors.push(messageOf(error));
  };
  const etcd = await backUp(cluster, request, terminal).catch(failed);
  // The first part has printed the warnings about the cluster.
  const ofData = (found: ClusterCommand) => backUpData({ ...found, log: terminal.log }, errors, request.acceptsData);
  const data = await withStoredCluster(cluster, request, { ...terminal, log() {} }, ofData).catch(failed);
  const recoveryFile = await saveRecoveryFile(request).catch((error: unknown): undefined => {
    if (request.to || hasSiteBackup(request)) failed(error);
    else terminal.log(`warning: no new recovery file: ${messageOf(error)}`);
  });
  const result = { ...etcd, data, recoveryFile };
  if (errors.length === 0) return result;
  for (const line of backupLines(result)) terminal.log(line);
  throw new Error([...new Set(errors)].join("\n"));
}

/** @param acceptsData whether the data of this cluster replaces all that other clusters or objects have backed up */
function backUpData(found: ClusterCommand, errors: string[], acceptsData = false): Promise<string[] | undefined> {
  errors.push(...undeployedItems(found));
  return backUpItems(found, errors, { acceptsData });
}

/** Returns the items with a new backup, and adds the failures of the others to `errors`. */
export function backUpItems(
  found: ClusterCommand,
  errors: string[],
  { only, acceptsData = false }: { only?: BackupItem[]; acceptsData?: boolean },
): Promise<string[] | undefined> {
  return withDataContext(found, async (context) => {
    const done: string[] = [];
    const cluster = hintedStack(context.cluster);
    const items = only ?? context.items;
    const lost = await readLosses(found.cluster, context.kubectl, { cluster, items });
    for (const item of items) {
      try {
        // The job of a backup would wait for a volume that it cannot mount.
        const loss = lossOf(item, lost);
        if (loss) throw new Error(`${loss.reason}; ${loss.next}`);
        if (await methodOf(item).protect(acceptsData ? { ...item, startEmpty: true } : item, context)) {
          if ((await methodOf(item).backUp(item, context)) !== "empty") done.push(itemId(item));
        } else found.log(`warning: ${itemId(item)} has no new backup, because ${await harmlessAbsence(item, context)}`);
      } catch (error) {
        errors.push(`cannot back up ${itemId(item)}: ${messageOf(error)}`);
      }
    }
    return done;
  });
}

/** Returns why an item that cannot be backed up has no data. @throws Error if it can have data, or should exist */
async function harmlessAbsence(item: BackupItem, { kubectl }: DataContext): Promise<string> {
  // An add-on creates its Secrets late, and its settings can disable them.
  if (item.kind === "secret" && item.addon) return "it does not exist";
  const claim = item.kind === "volume" ? await readClaim(item, kubectl) : undefined;
  if (claim && !claim.spec.volumeName) return "it has no volume yet";
  if (claim) throw new Error(`its PVC is ${claim.status?.phase ?? "not bound"}`);
  const hint = item.addon
    ? `check the add-on ${item.addon}`
    : `correct or remove its entry in backup.${item.kind}s, and run \`up\``;
  throw new Error(`it does not exist; ${hint}`);
}

/** Returns errors for the items that the stack file lists, but that no `up` has given backups yet. */
function undeployedItems({ clusterState, downstream }: ClusterCommand): string[] {
  const { name, engine } = clusterState.stack;
  const config = usableFiles(engine.folders).clusters[name];
  const setting = (downstream ? config?.downstream?.clusters[downstream.cluster] : config)?.backup || {};
  const deployed = backupsIn(clusterState.outputs, downstream?.cluster)?.items.map(itemId) ?? [];
  return (["volume", "database", "secret"] as const)
    .flatMap((kind) => (setting[`${kind}s`] ?? []).map((place) => `${kind} ${place}`))
    .filter((id) => !deployed.includes(id))
    .map(
      (id) => `cannot back up ${id}: its entry in the setting backup is not deployed; run \`${orrery(`up ${name}`)}\``,
    );
}

export function backupLines({ snapshot, data = [], recoveryFile }: FullBackup): string[] {
  return [
    ...data.map((item) => `backed up ${item}`),
    ...(recoveryFile ? [`saved the recovery file as ${recoveryFile}`] : []),
    ...(snapshot ? [`saved an etcd snapshot as ${snapshot}`] : []),
  ];
}
