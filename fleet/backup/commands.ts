/** The commands `backup`, `restore` and `drill`, without their command lines. */
import { join, resolve } from "node:path";
import { withPrivateFolder } from "../../machines/tools/private-folder.ts";
import { Backup } from "../../operations/backup/backup.ts";
import { countObjects, type DrillResult } from "../../operations/backup/drill.ts";
import { Restore } from "../../operations/backup/restore.ts";
import { decrypt, requireIntact } from "../../operations/backup/snapshot-file.ts";
import { controlPlanesOf } from "../../operations/health/health.ts";
import { UsageError } from "../arguments.ts";
import type { Terminal } from "../terminal.ts";
import { type DeployedCluster, notDeployed, type Place, withCluster } from "./deployed-cluster.ts";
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
  /** Time of its upload. @default unknown */
  time?: string;
  /** Duration from the download to the count. */
  seconds: number;
}

export async function backUp(cluster: string, place: Place, terminal: Terminal) {
  const snapshot = await withCluster(cluster, place, terminal, (found) => new Backup(found).run());
  return { cluster, snapshot: snapshot ?? notDeployed(cluster) };
}

export async function restore(cluster: string, request: Place & Source & { wipe: string[] }, terminal: Terminal) {
  // The lab changes the working directory.
  const cwd = process.cwd();
  const restored = await withCluster(cluster, request, terminal, (found) =>
    withPrivateFolder(async (folder) => {
      const names = controlPlanesOf(found.cluster.nodes).map(({ name }) => name);
      const unknown = request.wipe.find((name) => !names.includes(name));
      if (unknown) throw new UsageError(`--wipe must be one of ${names.join(", ")}, got "${unknown}"`);
      const snapshot = request.from === noSnapshot ? undefined : await findSnapshot(request.from, cwd, found, folder);
      await new Restore({
        ...found,
        snapshot,
        identities: () => readIdentities(request.key && resolve(cwd, request.key)),
        wipe: request.wipe,
        record: join(found.files, "restoring"),
        healthTimeoutSeconds: found.config.rollout.healthTimeoutSeconds,
        workersAtOnce: found.config.rollout.workersAtOnce,
      }).run();
      return snapshot?.name ?? noSnapshot;
    }),
  );
  return { cluster, snapshot: restored ?? notDeployed(cluster) };
}

/** Starts a snapshot in a temporary etcd. Only one from `.orrery/snapshots` needs a control plane, for its password. */
export function drill(found: Omit<DeployedCluster, "config" | "files">, { from, key }: Source, cwd: string) {
  return withPrivateFolder(async (folder): Promise<Drilled> => {
    const startedMs = performance.now();
    const { name, file, time } = await findSnapshot(from, cwd, found, folder);
    const password = () => new Backup(found).password();
    const plain = await folder.write("drill.db", "");
    await decrypt(name, file, plain, { password, identities: () => readIdentities(key && resolve(cwd, key)) });
    await requireIntact(name, plain);
    const counted = await countObjects(plain);
    return { snapshot: name, time, ...counted, seconds: Math.ceil((performance.now() - startedMs) / 1000) };
  });
}
