/**
 * CloudNativePG's databases with their rows, and Barman's files in the buckets. Each WAL file has all rows.
 * Source: github.com/cloudnative-pg/cloudnative-pg, v1.30.0: pkg/management/postgres/restore.go, backup.go,
 * internal/controller/cluster_create.go; github.com/EnterpriseDB/barman, 3.20: barman/cloud.py.
 */
import { isDeepStrictEqual } from "node:util";
import type { KubernetesObject, Yaml } from "../talos/interface.ts";
import { timestamp } from "../world/clock.ts";
import type { ClusterApi } from "./api.ts";
import { archiveOf, lacksPlugin } from "./barman.ts";
import { takeControl } from "./owners.ts";

interface DatabaseData {
  rows: string[];
  segments: number;
  archived?: string[];
  lastBackup?: string;
  /** Why its recovery has failed. */
  failure?: string;
}

declare module "../world/state.ts" {
  interface WorldParts {
    /** By the creation time and the UID of the database. */
    databases: Record<string, DatabaseData>;
  }
}

const group = "postgresql.cnpg.io";

/** The lab treats every schedule as daily. */
const dayMs = 86_400_000;

export function dataOf(api: ClusterApi, database: KubernetesObject): DatabaseData {
  const all = api.world.part("databases", () => ({}));
  const key = `${database.metadata.creationTimestamp} ${database.metadata.uid}`;
  all[key] ??= bootstrap(api, database);
  return all[key];
}

export function runDatabases(api: ClusterApi): void {
  const databases = api.list(`clusters.${group}`);
  if (!databases) return;
  for (const database of databases) {
    const { name, namespace } = database.metadata;
    if (!api.get("v1", "PersistentVolumeClaim", `${name}-1`, namespace)?.status) continue;
    if (lacksPlugin(api, database)) {
      const phase = "Cluster cannot proceed to reconciliation due to an unknown plugin being required";
      api.setStatus(database, { ...database.status, phase });
      continue;
    }
    const data = dataOf(api, database);
    if (data.failure) continue;
    const archive = archiveOf(api, database);
    if (typeof archive === "object") runBackups(api, database, data, archive.method);
    const failure = { type: "ContinuousArchiving", status: "False", reason: "ContinuousArchivingFailing" };
    api.setStatus(database, {
      readyInstances: database.spec.instances ?? 1,
      currentPrimary: `${name}-1`,
      // Backups by the plugin do not change it.
      ...(data.lastBackup && { lastSuccessfulBackup: data.lastBackup }),
      ...(typeof archive === "string" && { conditions: [{ ...failure, message: archive }] }),
    });
  }
}

/** Returns the output of psql for the statements that Orrery runs; undefined if the pod is not a primary. */
export function runPsql(api: ClusterApi, namespace: string, pod: string, command: string): string | undefined {
  const database = api.get(`${group}/v1`, "Cluster", pod.replace(/-1$/, ""), namespace);
  if (!database?.status?.readyInstances) return undefined;
  const data = dataOf(api, database);
  return `${command.includes("pg_switch_wal") ? switchWal(api, database, data) : `app (${data.rows.length} kB)`}\n`;
}

function bootstrap(api: ClusterApi, database: KubernetesObject): DatabaseData {
  const { name, namespace, uid } = database.metadata;
  const create = (kind: string, suffix: string, fields: Yaml, labels = {}): void => {
    const object = { apiVersion: "v1", kind, metadata: { name: `${name}-${suffix}`, namespace, labels }, ...fields };
    takeControl(object, database);
    if (!api.live(object)) api.create(object);
  };
  create("Secret", "app", { stringData: { password: uid } });
  const rows = database.spec.bootstrap?.recovery ? recovered(api, database) : [];
  if (typeof rows !== "string") return { rows, segments: 0 };
  const labels = { "cnpg.io/cluster": name, "cnpg.io/jobRole": "full-recovery" };
  for (const attempt of "ab")
    create("Pod", `1-full-recovery-${attempt}`, { spec: {}, status: { phase: "Failed" } }, labels);
  return { rows: [], segments: 0, failure: rows };
}

/** Returns the rows, or why the recovery fails. */
function recovered(api: ClusterApi, database: KubernetesObject): string[] | string {
  const { source, recoveryTarget: target = {} } = database.spec.bootstrap.recovery;
  const external = database.spec.externalClusters?.find(({ name }: Yaml) => name === source);
  const [own, archive] = [archiveOf(api, database), archiveOf(api, database, external ?? {})];
  if (typeof archive === "string") return archive;
  if (typeof own === "object" && own.bucket.list(`${own.folder}/wals/`).length) return "Expected empty archive";
  const read = (prefix: string): Yaml[] =>
    (archive?.bucket.list(`${archive.folder}/${prefix}`) ?? [])
      .filter(({ key }) => key.endsWith(".gz"))
      .map(({ key }) => JSON.parse(String(archive?.bucket.read(key))));
  const base = read(`base/${target.backupID ?? ""}`).at(-1);
  if (!base) return "no target backup found";
  if (target.targetImmediate) return base.rows;
  const wal = read("wals/");
  const end = target.targetTime
    ? wal.findIndex(({ time }) => Date.parse(time) > Date.parse(target.targetTime))
    : wal.length;
  return wal[end - 1]?.rows ?? "recovery ended before configured recovery target was reached";
}

function runBackups(api: ClusterApi, database: KubernetesObject, data: DatabaseData, method: string): void {
  const { name, namespace } = database.metadata;
  const { nowMs } = api.world.clock;
  const own = (type: string): KubernetesObject[] =>
    api
      .all(`${type}.${group}`)
      .filter(({ metadata, spec }) => metadata.namespace === namespace && spec.cluster.name === name);
  const fits = ({ spec }: KubernetesObject): boolean => (spec.method ?? "barmanObjectStore") === method;
  const take = (): Record<string, unknown> => {
    const backupId = takeBackup(api, database, data);
    if (method !== "plugin") data.lastBackup = timestamp(nowMs);
    return { phase: "completed", backupId, stoppedAt: timestamp(nowMs) };
  };
  if (!isDeepStrictEqual(data.archived, data.rows)) switchWal(api, database, data);
  for (const schedule of own("scheduledbackups")) {
    if (schedule.status?.lastScheduleTime > timestamp(nowMs - dayMs)) continue;
    api.setStatus(schedule, { lastScheduleTime: timestamp(nowMs) });
    const metadata = { name: `${schedule.metadata.name}-${Math.floor(nowMs)}`, namespace };
    const spec = { cluster: { name }, method: schedule.spec.method };
    const backup = { apiVersion: `${group}/v1`, kind: "Backup", metadata, spec };
    takeControl(backup, database);
    api.apply(backup);
  }
  for (const backup of own("backups").filter(({ status }) => !status)) {
    api.setStatus(backup, fits(backup) ? take() : { phase: "failed", error: "the cluster does not have this method" });
  }
}

function takeBackup(api: ClusterApi, database: KubernetesObject, data: DatabaseData): string {
  const time = timestamp(api.world.clock.nowMs);
  const [id, segment] = [time.replaceAll(/[-:Z]/g, ""), switchWal(api, database, data)];
  const end = time.replace("T", " ").replace("Z", ".000000+00:00");
  write(api, database, `base/${id}/data.tar.gz`, JSON.stringify({ rows: data.rows }));
  write(
    api,
    database,
    `base/${id}/backup.info`,
    `begin_wal=${segment}\nend_time=${end}\nend_wal=${segment}\nstatus=DONE\n`,
  );
  return id;
}

function switchWal(api: ClusterApi, database: KubernetesObject, data: DatabaseData): string {
  data.segments += 1;
  data.archived = [...data.rows];
  const segment = `00000001${String(data.segments).padStart(16, "0")}`;
  const content = JSON.stringify({ time: timestamp(api.world.clock.nowMs), rows: data.rows });
  write(api, database, `wals/${segment.slice(0, 16)}/${segment}.gz`, content);
  api.world.touch();
  return segment;
}

function write(api: ClusterApi, database: KubernetesObject, path: string, content: string): void {
  const archive = archiveOf(api, database);
  if (typeof archive === "object")
    archive.bucket.write(`${archive.folder}/${path}`, content, new Date(timestamp(api.world.clock.nowMs)));
}
