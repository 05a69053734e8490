/** The command `restore` for a volume, a database, a Secret or OpenBAO. */

import { type ProjectRequest, UsageError } from "../../../cli/command-line/arguments.ts";
import { type ClusterCommand, notDeployed, withStoredCluster } from "../../../cli/context/with-cluster.ts";
import type { Terminal } from "../../../cli/progress/terminal.ts";
import { orrery, settingsPlace } from "../../../config/command-name.ts";
import { hintedStack } from "../../../config/hint-context.ts";
import { messageOf } from "../../../model/message.ts";
import type { ClaimObject } from "../../../operations/clients/objects.ts";
import { ClusterLock } from "../../../operations/guards/cluster-lock.ts";
import { requireChosen } from "../operations/data/doubt.ts";
import { latestOf } from "../operations/data/folders.ts";
import { isLostClaim } from "../operations/data/lost-claims.ts";
import { methodOf } from "../operations/data/methods.ts";
import { commandToRestore, itemId } from "../operations/data/record.ts";
import type { BackupItem, RestorePoint, RollBackContext } from "../operations/data/types.ts";
import { markLostVolumes, withDataContext } from "./data-context.ts";
import { choosePoint, shownTime } from "./restore-point.ts";

interface DataRequest extends ProjectRequest {
  /** `namespace/name`. Without it, `database` and `secret`, the item is OpenBAO. */
  volume?: string;
  database?: string;
  secret?: string;
  /** @default only lists the backups */
  at?: string;
  yes: boolean;
}

interface RestoredData {
  cluster: string;
  item: BackupItem;
  backups: RestorePoint[];
  restored?: RestorePoint;
}

export async function restoreData(cluster: string, request: DataRequest, terminal: Terminal): Promise<RestoredData> {
  const { at } = request;
  const run = async (found: ClusterCommand): Promise<RestoredData> => {
    const result = await withDataContext(found, async (context) => {
      const item = chooseItem(cluster, request, context.items);
      const backups = await methodOf(item).list(item, context);
      if (at === undefined) return { cluster, item, backups };
      const restored = choosePoint(item, backups, at);
      requireChosen(cluster, item, restored);
      const consequence =
        item.kind === "secret"
          ? `This replaces the values of ${itemId(item)} with those of ${shownTime(restored)}.`
          : `This stops ${itemId(item)}, and replaces its data with that of ${shownTime(restored)}.`;
      const { confirmRestore } = terminal.options;
      if (!request.yes && confirmRestore && !(await confirmRestore(consequence, item.name)))
        throw new Error("nothing was restored");
      const lock = new ClusterLock({ cluster: found.cluster, command: "restore", progress: found.log });
      const isLost = (claim: ClaimObject): Promise<boolean> => isLostClaim(claim, found.cluster, context.kubectl);
      await lock.use(async () => {
        // The mark decides whether the PVC is replaced.
        await markLostVolumes(found, context);
        await rollBack(cluster, item, restored, { ...context, isLost });
        // A restored PVC leaves the record, so that an earlier snapshot of etcd does not bring its mark back.
        await markLostVolumes(found, context);
      });
      return { cluster, item, backups, restored };
    });
    if (result) return result;
    throw unknownItem(cluster, request, []);
  };
  // Like a backup, it needs Kubernetes but no particular node. The list only needs the bucket.
  const action = at === undefined ? undefined : "backup";
  return (await withStoredCluster(cluster, { ...request, action }, terminal, run)) ?? notDeployed(cluster);
}

export function restoredText({ cluster, item, backups, restored }: RestoredData): string {
  if (restored) return `restored ${itemId(item)} to ${shownTime(restored)}`;
  if (backups.length === 0) return `${itemId(item)} has no backups; to take one, run ${orrery(`backup ${cluster}`)}`;
  const latest = latestOf(backups);
  const noteOn = (point: RestorePoint): string => {
    if (point === latest) return backups.at(-1)?.doubt === "open" ? "last good one" : "latest";
    if (point.isIncomplete) return "lacks files";
    if (point.doubt) return "seems emptied";
    return point.isUnrelated ? "after it had started empty" : "";
  };
  const lineOf = (point: RestorePoint): string => `  ${shownTime(point)}  ${point.id}  ${noteOn(point)}`.trimEnd();
  const what = item.kind === "database" ? "one, or any time between them" : "one";
  return [
    `backups of ${itemId(item)}:`,
    ...backups.map(lineOf),
    `to restore ${what}, run ${commandToRestore(cluster, item, "<time>")}`,
  ].join("\n");
}

async function rollBack(
  cluster: string,
  item: BackupItem,
  point: RestorePoint,
  context: RollBackContext,
): Promise<void> {
  await methodOf(item).rollBack(item, point, context);
  try {
    await methodOf(item).protect(item, context);
  } catch (error) {
    const hint = `run \`${orrery(`backup ${cluster}`)}\``;
    throw new Error(`${itemId(item)} was restored, but has no scheduled backups: ${messageOf(error)}; ${hint}`);
  }
}

function kindIn({ volume, database, secret }: DataRequest): BackupItem["kind"] {
  if (secret !== undefined) return "secret";
  return volume !== undefined ? "volume" : database !== undefined ? "database" : "openbao";
}

function chooseItem(cluster: string, request: DataRequest, items: readonly BackupItem[]): BackupItem {
  const wanted = request.volume ?? request.database ?? request.secret;
  const ofKind = items.filter(({ kind }) => kind === kindIn(request));
  const names = ofKind.map(({ namespace, name }) => `${namespace}/${name}`);
  const item = ofKind[wanted === undefined ? 0 : names.indexOf(wanted)];
  if (item) return item;
  throw unknownItem(cluster, request, names);
}

function unknownItem(cluster: string, request: DataRequest, names: readonly string[]): UsageError {
  const kind = kindIn(request);
  if (kind === "openbao") return new UsageError(`cluster ${cluster} does not back up OpenBAO; see docs/backups.md`);
  const [, downstream] = hintedStack(cluster).split("/");
  const setting = downstream ? `downstream.clusters.${downstream}.backup` : "backup";
  const hint =
    names.length > 0
      ? `available: ${names.join(", ")}`
      : `add it to ${setting}.${kind}s in ${settingsPlace()}, and run \`${orrery(`up ${hintedStack(cluster)}`)}\``;
  return new UsageError(
    `cluster ${cluster} does not back up ${kind} "${request.volume ?? request.database ?? request.secret}"; ${hint}`,
  );
}
