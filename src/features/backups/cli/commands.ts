/** The commands `backup`, `restore` and `drill`, without their command lines. */

import { resolve } from "node:path";
import { exampleKey } from "../../../addons/backup-store.ts";
import { type ProjectRequest, UsageError } from "../../../cli/command-line/arguments.ts";
import { publishSerial } from "../../../cli/context/last-deployment.ts";
import { type ClusterCommand, notDeployed, withCluster, withStoredCluster } from "../../../cli/context/with-cluster.ts";
import type { Terminal } from "../../../cli/progress/terminal.ts";
import { describe } from "../../../config/problems.ts";
import { controlPlanesOf } from "../../../operations/clients/cluster-nodes.ts";
import { isRehearsal, noEtcdText } from "../../../operations/snapshots/rehearsal.ts";
import { decrypt, requireFrom, requireIntact } from "../../../operations/snapshots/snapshot-file.ts";
import { type PrivateFolder, withPrivateFolder } from "../../../util/private-folder.ts";
import { Backup } from "../operations/backup.ts";
import { erasuresIn } from "../operations/data/erasures.ts";
import { countObjects, type DrillResult } from "../operations/drill.ts";
import { Restore } from "../operations/restore/restore.ts";
import { restoreRecordIn } from "../operations/restore/restore-record.ts";
import { exampleKeyProblem } from "../plan/store-settings.ts";
import { backupStatus } from "./backup-status.ts";
import { type EtcdRestore, type RestoredEtcd, recovering } from "./recovering.ts";
import { markRestored } from "./restore-mark.ts";
import { findSnapshot, readIdentities } from "./snapshot-source.ts";

/** Value of `--from` for a cluster that starts empty. */
export const noSnapshot = "none";

interface Source {
  from: string;
  /** File with the private key. @default the variable ORRERY_BACKUP_KEY */
  key?: string;
}

export interface Drilled extends DrillResult {
  snapshot: string;
  /** Time of the snapshot. @default unknown */
  time?: string;
  /** Duration from the download to the count. */
  seconds: number;
}

export async function backUp(cluster: string, request: ProjectRequest, terminal: Terminal) {
  const run = (found: ClusterCommand) => {
    // Without its Secret, the stack has no access to the store. If Git applies the job, the state does not have it.
    const jobs = found.downstream
      ? []
      : [...found.clusterState.deployed.resources].filter(({ outputs }) => outputs.kind === "CronJob");
    if (JSON.stringify([found.store?.access.publicKey, jobs]).includes(exampleKey)) {
      terminal.log(`warning: ${describe({ path: "publicKey", ...exampleKeyProblem })}`);
    }
    return new Backup(found).run();
  };
  const snapshot = await withStoredCluster(cluster, { ...request, action: "backup" }, terminal, run);
  return { cluster, snapshot: snapshot ?? notDeployed(cluster) };
}

export async function restore(
  cluster: string,
  request: ProjectRequest & Source & { wipe: string[]; discardsCorrupt?: boolean },
  terminal: Terminal,
) {
  if (isRehearsal() && request.from !== noSnapshot) throw new UsageError(noEtcdText);
  // The lab changes the working directory.
  const cwd = process.cwd();
  const restored = await withCluster(cluster, { ...request, action: "restore" }, terminal, (found) =>
    withPrivateFolder(async (folder) => {
      const names = controlPlanesOf(found.cluster.nodes).map(({ name }) => name);
      const unknown = request.wipe.find((name) => !names.includes(name));
      if (unknown) throw new UsageError(`--wipe must be one of ${names.join(", ")}, got "${unknown}"`);
      const snapshot = request.from === noSnapshot ? undefined : await findSnapshot(request.from, cwd, found, folder);
      const options: EtcdRestore = {
        ...found,
        snapshot,
        identities: () => readIdentities(request.key && resolve(cwd, request.key)),
        wipe: request.wipe,
        discardsCorrupt: request.discardsCorrupt,
        record: restoreRecordIn(found.files),
        erasures: found.downstream ? undefined : erasuresIn(found.files),
        healthTimeoutSeconds: found.config.rollout.healthTimeoutSeconds,
        workersAtOnce: found.config.rollout.workersAtOnce,
      };
      const checkSnapshot = async (): Promise<void> => {
        if (snapshot) await openSnapshot({ ...found, log() {} }, { ...request, from: snapshot.file }, cwd, folder);
      };
      const { continued, paused = [] } = await restoreEtcd(found, options, checkSnapshot);
      if (!found.downstream) await markRestored(found.clusterState.stack, found.log);
      // The snapshot has the serial of its time, which older copies of the state would pass.
      if (!found.downstream) await publishSerial(found.clusterState.stack);
      return {
        snapshot: snapshot?.name ?? noSnapshot,
        ...(continued && { continued }),
        ...(paused.length > 0 && { paused }),
      };
    }),
  );
  return { cluster, ...(restored ?? notDeployed(cluster)) };
}

async function restoreEtcd(
  found: ClusterCommand,
  options: EtcdRestore,
  checkSnapshot: () => Promise<void>,
): Promise<RestoredEtcd> {
  for (const each of recovering()) {
    const restored = await each.restoreEtcd?.(found, options, checkSnapshot);
    if (restored) return restored;
  }
  return { continued: await new Restore({ ...options, prepare: undefined }).run() };
}

type Drillable = Omit<ClusterCommand, "files" | "clusterState" | "authority" | "kubeconfig">;

/** Decrypts a snapshot into a folder, and checks it like a restore. It needs no node. */
export async function openSnapshot(found: Drillable, { from, key }: Source, cwd: string, folder: PrivateFolder) {
  const { name, file, time } = await findSnapshot(from, cwd, found, folder, true);
  const identity = await found.identity();
  const plain = await folder.write("drill.db", "");
  const identities = () => readIdentities(key && resolve(cwd, key));
  await decrypt(name, file, plain, { password: async () => identity.password, identities });
  await requireIntact(name, plain);
  await requireFrom(name, plain, found.cluster.name, identity);
  return { name, file: plain, time };
}

/** Starts a snapshot in a temporary etcd. @throws Error if `latest` is older than the schedule allows */
export function drill(found: Drillable, source: Source, cwd: string) {
  return withPrivateFolder(async (folder): Promise<Drilled> => {
    const startedMs = performance.now();
    const { name, file, time } = await openSnapshot(found, source, cwd, folder);
    const hasSchedule = found.hasJob || !found.downstream;
    const problem = source.from === "latest" && hasSchedule && found.store && (await backupStatus(found.store)).problem;
    if (problem) throw new Error(problem);
    const lab = process.env.ORRERY_LAB ? await import("../../../lab/tools/talosctl/snapshots.ts") : undefined;
    const counted = lab ? lab.countInSnapshot(file) : await countObjects(file);
    return { snapshot: name, time, ...counted, seconds: Math.ceil((performance.now() - startedMs) / 1000) };
  });
}
