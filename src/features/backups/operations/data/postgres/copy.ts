/** Tests a backup with a temporary database beside the original. */

import type { Kubectl } from "../../../../../operations/clients/kubectl.ts";
import { sha256 } from "../../../../../util/checksums.ts";
import type { DataContext, RestorePoint } from "../types.ts";
import { stopArchiving } from "./archiver.ts";
import { type Database, databaseId, type Place, query, readDatabase } from "./cluster.ts";
import { deleteDatabase, isRecovering, startRecovery, waitForRecovery } from "./recovery.ts";

/** Other fields would give the copy the original's labels, Services, certificates or backups. */
const copiedFields =
  `imageName imageCatalogRef imagePullPolicy imagePullSecrets postgresUID postgresGID storage walStorage
  tablespaces resources affinity env envFrom projectedVolumeTemplate seccompProfile podSecurityContext securityContext
  bootstrap`.split(/\s+/);

const contents = `SELECT datname || ' (' || pg_size_pretty(pg_database_size(oid)) || ')' FROM pg_database
  WHERE NOT datistemplate ORDER BY 1`;

/** Returns the PostgreSQL databases in a backup, with their sizes. */
export async function testBackup(
  original: Place,
  saved: Database,
  point: RestorePoint,
  context: DataContext,
): Promise<string> {
  const { kubectl, progress } = context;
  // A name has at most 50 characters.
  const name = `${original.name.slice(0, 37)}-drill-${sha256(original.name).slice(0, 6)}`;
  const copy = { namespace: original.namespace, name };
  const { postgresql } = saved.spec;
  // A subscription in the copy would consume the changes that the original waits for.
  const parameters = { ...postgresql?.parameters, max_logical_replication_workers: "0" };
  const spec = {
    ...Object.fromEntries(Object.entries(saved.spec).filter(([field]) => copiedFields.includes(field))),
    postgresql: { ...postgresql, synchronous: undefined, parameters },
    instances: 1,
    enablePDB: false,
  };
  await deleteCopy(copy, kubectl);
  progress(`restoring ${databaseId(original)} from ${point.time} as ${name}`);
  try {
    await startRecovery(copy, { ...saved, metadata: copy, spec }, point, context);
    await waitForRecovery(copy, `cannot restore the backup of ${databaseId(original)} from ${point.time}`, kubectl);
    const live = await readDatabase(copy, kubectl);
    if (!live) throw new Error(`${databaseId(copy)} was deleted during its test`);
    return `databases ${(await query(live, kubectl, contents)).join(", ")}`;
  } finally {
    await deleteCopy(copy, kubectl);
  }
}

async function deleteCopy(copy: Place, kubectl: Kubectl): Promise<void> {
  const live = await readDatabase(copy, kubectl);
  if (live && !isRecovering(live))
    throw new Error(`cannot test a backup: ${databaseId(copy)} exists, and is not Orrery's copy`);
  if (live) await deleteDatabase(copy, kubectl);
  await stopArchiving(copy, undefined, kubectl);
}
