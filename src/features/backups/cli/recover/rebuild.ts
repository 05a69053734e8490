/** Brings one cluster back: removes from its state what is gone, gives it an etcd, and deploys it. `up` restores the data. */

import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { storeOf } from "../../../../cli/cluster-state/cluster-files.ts";
import { ConditionReader, requireAllowed } from "../../../../cli/conditions/condition-reader.ts";
import { withStoredCluster } from "../../../../cli/context/with-cluster.ts";
import type { EngineStack } from "../../../../cli/engine/engine.ts";
import { foldersOf, projectFolder } from "../../../../cli/project/folders.ts";
import { deployedOf } from "../../../../cli/state/deployed.ts";
import type { ExportedState } from "../../../../cli/state/format.ts";
import { asSecret } from "../../../../cli/state/secrets.ts";
import { withNextSerial } from "../../../../cli/state/serial.ts";
import { breakStaleLocks } from "../../../../cli/state-repair/locks.ts";
import { readNotes, withNotes, writeNotes } from "../../../../cli/state-repair/pending-creations.ts";
import { messageOf } from "../../../../model/message.ts";
import { isOfFamily } from "../../../../model/resource-types.ts";
import { nameOf } from "../../../../model/urn.ts";
import { openStore } from "../../../../operations/snapshots/store.ts";
import { sharedStack } from "../../../../program/names.ts";
import { withPrivateFolder } from "../../../../util/private-folder.ts";
import { erasuresIn, forgetErasures } from "../../operations/data/erasures.ts";
import { acceptEmptyStart, keepSnapshots } from "../../operations/kept-snapshots.ts";
import { abandonRestore, readProgress, restoreRecordIn } from "../../operations/restore/restore-record.ts";
import { noSnapshot, openSnapshot, restore } from "../commands.ts";
import { recovering } from "../recovering.ts";
import { deleteRecord, type Journal, writeRecord } from "../recovery-file/records.ts";
import { saveInBucket } from "../recovery-file/save.ts";
import type { RecoveryInputs } from "./assess.ts";
import { deployStack, renewCredentials } from "./deploy.ts";
import { dataReportOf, itemsIn } from "./losses.ts";
import { clearLost, erasedItems, type Running, restoreErased } from "./lost-data.ts";
import { withoutKeys } from "./new-keys/state.ts";
import { editSecrets } from "./new-keys/steps.ts";
import { withOutputs, withoutLost, withoutNodeOrder, withoutRestoreSteps } from "./prune-state.ts";
import type { Session } from "./session.ts";

interface Work extends RecoveryInputs {
  cluster: string;
  /** Value for `restore --from`. @default etcd runs */
  etcd?: string;
  /** Whether the cluster's secrets leave the state too. @default false */
  dropsKeys?: boolean;
  /** Deploys the boot images and the networks, once for all clusters. */
  deployShared: () => Promise<unknown>;
}

/** Returns the warnings of the last `up`. */
export async function rebuild(session: Session, work: Work): Promise<string[]> {
  const { cluster, etcd, plan, data } = work;
  const folders = foldersOf(projectFolder(session.request), session.request.lab);
  let { journal } = work;
  const note = (change?: Partial<Journal>): Journal => {
    if (!change) return journal;
    journal = { ...journal, ...change };
    writeRecord(folders, cluster, "recovering", journal);
    writeRecord(folders, cluster, "recovered", dataReportOf({ cluster, journal, data, ...itemsIn(plan) }));
    return journal;
  };
  const running: Running = { cluster, plan, data, note };

  if (etcd && etcd !== noSnapshot) await checkSnapshot(session, work, etcd);
  const needsRestore = await begin(session, work, () => note({}));
  await work.deployShared();
  if (etcd && needsRestore) await restoreEtcd(session, cluster, etcd);
  note({ hasEtcd: true });
  if (journal.etcd && journal.etcd !== noSnapshot)
    for (const each of recovering()) await each.beforeDeploy?.(session, cluster);
  if (journal.etcd !== noSnapshot) await clearLost(session, running);
  const continues = erasedItems(running).length > 0;
  const warnings = await deployStack(session, cluster, { until: journal.until, line: journal.line, continues });
  if (continues) await restoreErased(session, running);
  if (!continues && journal.etcd !== noSnapshot) return warnings;

  deleteRecord(folders, cluster, "recovering");
  await session.withEngine(async (engine) => {
    const store = storeOf(folders, cluster);
    // The latest recovery file still has the journal.
    const ending = continues ? saveInBucket(engine, { isRequested: true }) : store && acceptEmptyStart(store);
    await ending?.catch((error: unknown) => warnings.push(messageOf(error)));
  });
  return warnings;
}

async function checkSnapshot({ request, terminal }: Session, { cluster, access }: Work, from: string): Promise<void> {
  // The lab changes the working directory.
  const cwd = process.cwd();
  await withStoredCluster(cluster, request, terminal, async (found) => {
    const own = { ...found, store: openStore(access, request.lab) };
    await withPrivateFolder((folder) => openSnapshot(own, { from, key: request.key }, cwd, folder)).catch(
      (error: unknown) => {
        throw new Error(
          `${messageOf(error)}; name an etcd snapshot with --etcd, or start without one: --etcd ${noSnapshot}`,
        );
      },
    );
  });
}

/**
 * Writes the journal, and then corrects the state.
 * @returns false if the next `up` bootstraps the cluster
 */
function begin(
  { request, terminal, files, withEngine }: Session,
  work: Work,
  writeJournal: () => void,
): Promise<boolean> {
  const { cluster, loss, access } = work;
  const log = (line: string): void => terminal.log(`${cluster}: ${line}`);
  return withEngine(async (engine) => {
    const stack = await engine.openOrCreate(cluster);
    const conditions = await new ConditionReader(engine, files.shared.proxmox).read(stack, (text) =>
      log(`warning: ${text}`),
    );
    requireAllowed("up --refresh", conditions);
    writeJournal();
    const { isBootstrapped = false } = deployedOf(withoutLost(stack.opened, loss));
    const store = loss.isEmpty && !isBootstrapped ? openStore(access, request.lab) : undefined;
    if (store) await keepSnapshots(store, undefined, log);
    if (!isBootstrapped) {
      abandonRestore(restoreRecordIn(join(engine.folders.root, cluster)));
      forgetErasures(erasuresIn(join(engine.folders.root, cluster)));
    }
    await correctState(stack, work);
    if (work.dropsKeys) await editSecrets(stack, withoutKeys);
    for (const name of [sharedStack, cluster]) {
      const each = await engine.open(name);
      if (each) await renewCredentials(each, files.shared.proxmox);
    }
    return isBootstrapped;
  });
}

/** The commands read the bucket from the state, so another bucket goes there before `up` can store it. */
async function correctState(stack: EngineStack, { etcd, loss, journal, access, hasMoved }: Work): Promise<void> {
  const corrected = (state: ExportedState): ExportedState => {
    const unordered = etcd && deployedOf(state).isBootstrapped ? withoutNodeOrder(state) : state;
    const rest = withoutLost(journal.etcd === noSnapshot ? unordered : withoutRestoreSteps(unordered), loss);
    return hasMoved ? withOutputs(rest, (outputs) => ({ ...outputs, backupStore: asSecret(access) })) : rest;
  };
  // The snapshot and the latest recovery file can be from a later deployment than this state.
  const next = corrected(etcd ? withNextSerial(stack.opened) : stack.opened);
  if (isDeepStrictEqual(next, stack.opened)) return;
  await breakStaleLocks(stack);
  // An import discards the operations of a killed run. Those on what is gone need no search.
  const { pending_operations: pending = [] } = withNotes(stack.opened, readNotes(stack.notesFile)).deployment ?? {};
  const open = pending.filter(({ resource: { type, urn } }) =>
    isOfFamily(type, "kubernetes") ? !loss.isEmpty : !loss.vms.includes(nameOf(urn)),
  );
  if (pending.length > 0) writeNotes(stack.notesFile, open);
  const { pending_operations: _, ...deployment } = next.deployment ?? {};
  await stack.state.replace(stack.opened, { ...stack.opened, deployment });
}

async function restoreEtcd(session: Session, cluster: string, etcd: string): Promise<void> {
  const { request, terminal } = session;
  const { root } = foldersOf(projectFolder(request), request.lab);
  const progress = readProgress(restoreRecordIn(join(root, cluster)));
  const begun = progress && !progress.isOutdated && "snapshot" in progress ? progress.snapshot : undefined;
  if (!begun) await deployStack(session, cluster, { awaitsEtcd: true, continues: true });
  terminal.options.stop.run.throwIfAborted();
  const log = (line: string) => terminal.log(`${cluster}: ${line}`);
  await restore(cluster, { ...request, from: begun ?? etcd, wipe: [] }, { ...terminal, log });
}
