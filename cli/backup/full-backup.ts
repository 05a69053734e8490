/** The command `backup`: etcd, the data, and the recovery file. A part that fails does not stop the others. */
import { hintedStack } from "../../config/hint-context.ts";
import { messageOf } from "../../model/message.ts";
import { lossOf, readLosses } from "../../operations/backup/data/lost-causes.ts";
import { methodOf } from "../../operations/backup/data/methods.ts";
import { itemId } from "../../operations/backup/data/record.ts";
import { isRehearsal, rehearsalText } from "../../operations/backup/rehearsal.ts";
import { NotDeployed } from "../backend/missing-stack.ts";
import { isBadInput, UsageError } from "../command-line/arguments.ts";
import { RefusedError } from "../conditions/condition-reader.ts";
import { type ClusterCommand, withStoredCluster } from "../context/with-cluster.ts";
import type { Terminal } from "../progress/terminal.ts";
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
  return withDataContext(found, async (context) => {
    const done: string[] = [];
    const cluster = hintedStack(context.cluster);
    const lost = await readLosses(found.cluster, context.kubectl, { cluster, items: context.items });
    for (const item of context.items) {
      try {
        // The job of a backup would wait for a volume that it cannot mount.
        const loss = lossOf(item, lost);
        if (loss) throw new Error(`${loss.reason}; ${loss.next}`);
        if (await methodOf(item).protect(acceptsData ? { ...item, startEmpty: true } : item, context)) {
          if ((await methodOf(item).backUp(item, context)) !== "empty") done.push(itemId(item));
        } else found.log(`warning: cannot back up ${itemId(item)}, because it does not exist`);
      } catch (error) {
        errors.push(`cannot back up ${itemId(item)}: ${messageOf(error)}`);
      }
    }
    return done;
  });
}

export function backupLines({ snapshot, data = [], recoveryFile }: FullBackup): string[] {
  return [
    ...data.map((item) => `backed up ${item}`),
    ...(recoveryFile ? [`saved the recovery file as ${recoveryFile}`] : []),
    ...(snapshot ? [`saved an etcd snapshot as ${snapshot}`] : []),
  ];
}
