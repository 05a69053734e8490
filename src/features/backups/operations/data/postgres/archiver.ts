/**
 * The two programs that archive a database: the Barman Cloud plugin, and the Barman in the database's image. They write the
 * same files, so one continues the folder of the other, and restores from it.
 * Source: github.com/cloudnative-pg/plugin-barman-cloud, v0.13.0: web/docs/migration.md, api/v1/objectstore_types.go,
 * internal/cnpgi/operator/lifecycle.go (the sidecar prefers the variables of the database to its own).
 */

import { isDeepStrictEqual } from "node:util";
import { stackFileCommand } from "../../../../../config/command-name.ts";
import { hintedStack } from "../../../../../config/hint-context.ts";
import { valueAt } from "../../../../../config/schema-tree.ts";
import { failedWith } from "../../../../../operations/clients/errors.ts";
import type { Kubectl } from "../../../../../operations/clients/kubectl.ts";
import type { PodObject } from "../../../../../operations/clients/objects.ts";
import { findObject, mergeInto, putObject } from "../../../../../operations/clients/write-objects.ts";
import { sha256 } from "../../../../../util/checksums.ts";
import { waitUntil } from "../../../../../util/wait.ts";
import type { DataContext } from "../types.ts";
import { checksumVariables, type ObjectStore, objectStore, variablesFor } from "./barman.ts";
import {
  accessSecret,
  accessSecretName,
  type Database,
  databaseId,
  otherPlugins,
  type Place,
  partsOf,
  patchDatabase,
  pluginName,
} from "./cluster.ts";

/** The values of `method` in a Backup. */
export type Archiver = "plugin" | "barmanObjectStore";

export const sidecarName = "plugin-barman-cloud";

const storeType = "objectstores.barmancloud.cnpg.io";

/** The operator does not watch ObjectStores, but a change of this annotation makes it update the pods. */
const settingsAnnotation = "orrery/archive-settings";

const sidecarResources = { requests: { cpu: "10m", memory: "64Mi" }, limits: { cpu: "1", memory: "1Gi" } };

/** Time for Argo CD, Flux or Sveltos to install the plugin, in seconds. */
const installSeconds = 600;

/** Returns the archiver that Orrery has set; undefined if there is none. */
export function archiverOf(live: Database): Archiver | undefined {
  if (otherPlugins(live).length < (live.spec.plugins?.length ?? 0)) return "plugin";
  const secret = live.spec.backup?.barmanObjectStore?.s3Credentials?.accessKeyId?.name;
  return secret === accessSecretName(live.metadata) ? "barmanObjectStore" : undefined;
}

/** Returns the archiver of the cluster. */
export async function availableArchiver(context: DataContext): Promise<Archiver> {
  if (!context.barmanPlugin) return "barmanObjectStore";
  let isWaiting = false;
  const missing = await waitUntil(async () => {
    try {
      await context.kubectl("get", storeType, "--output", "name");
      return [];
    } catch (error) {
      if (!failedWith(error, "missing-type")) throw error;
      // The hint cannot name `up --push`, because the waiting `up` locks the stack.
      if (!isWaiting)
        context.progress("waiting for the Barman Cloud plugin; with delivery by Git, push the files of `render`");
      isWaiting = true;
      return [storeType];
    }
  }, installSeconds);
  if (missing.length === 0) return "plugin";
  // The stack `sol` deploys its downstream cluster `sol/media`.
  const [stack] = hintedStack().split("/");
  (context.warn ?? context.progress)(
    `using the built-in Barman, because its plugin is not installed yet; with delivery by Git, run ${stackFileCommand(`up ${stack} --push`)}, and then \`backup\``,
  );
  return "barmanObjectStore";
}

/** Returns the archiver for a running database. */
export async function archiverFor(live: Database, context: DataContext): Promise<Archiver> {
  const obstacle = context.barmanPlugin && archiverOf(live) !== "plugin" && obstacleIn(live);
  if (!obstacle) return availableArchiver(context);
  const { warn = context.progress } = context;
  warn(`${databaseId(placeIn(live))} uses the built-in Barman, which CloudNativePG 1.32 removes, because ${obstacle}`);
  return "barmanObjectStore";
}

function obstacleIn(live: Database): string | undefined {
  // A list has one manager, so the owner of the database would remove another entry.
  if (otherPlugins(live).length > 0) return "its manifest has spec.plugins";
  // Until its restart, the primary could not archive.
  return live.spec.primaryUpdateStrategy === "supervised" ? "its primaryUpdateStrategy is supervised" : undefined;
}

/** Sets the folder to which a database archives its WAL. One request replaces the other archiver, so that no WAL file is skipped. */
export async function startArchiving(
  live: Database,
  archiver: Archiver,
  folder: string,
  context: DataContext,
): Promise<void> {
  const { kubectl, access, keepDays } = context;
  const place = placeIn(live);
  const isPlugin = archiver === "plugin";
  const plain = objectStore(access, folder, accessSecretName(place));
  // Otherwise, PostgreSQL spreads the checkpoint at the start of a backup over several minutes.
  const store = { endpointCA: null, ...plain, data: { ...(plain.data as object), immediateCheckpoint: true } };
  const retentionPolicy = `${keepDays}d`;
  await putObject(kubectl, accessSecret(place, context));
  const archive = isPlugin
    ? {
        plugins: [
          ...otherPlugins(live),
          { ...(await putStore(live, store, context, retentionPolicy)), isWALArchiver: true },
        ],
        ...(live.spec.backup && { backup: { barmanObjectStore: null, retentionPolicy: null } }),
      }
    : { ...withoutPlugin(live), backup: { barmanObjectStore: store, retentionPolicy } };
  const digest = isPlugin ? sha256(JSON.stringify([store, variablesFor(access)])).slice(0, 16) : null;
  await patchDatabase(place, kubectl, {
    metadata: { uid: live.metadata.uid, annotations: { [settingsAnnotation]: digest } },
    spec: { ...archive, ...variablesPatch(live, archiver, context) },
  });
}

/** Reads the settings with which a database archives, and returns a function that sets them again. */
export async function rememberArchiving(live: Database, kubectl: Kubectl): Promise<() => Promise<void>> {
  const place = placeIn(live);
  const own = [accessSecretName(place), "--namespace", place.namespace];
  const [secret, store] = await Promise.all([
    findObject(kubectl, "secrets", ...own),
    findObject<{ spec: { configuration: object } }>(kubectl, storeType, ...own),
  ]);
  const { plugins = null, env = null, backup: { barmanObjectStore: builtIn, retentionPolicy = null } = {} } = live.spec;
  // A merge patch keeps the fields that it does not name.
  const whole = (fields?: object): object | null => (fields ? { endpointCA: null, ...fields } : null);
  return async () => {
    if (secret) await mergeInto(kubectl, ["secrets", ...own], { data: secret.data });
    const spec = store && { ...store.spec, configuration: whole(store.spec.configuration) };
    if (spec) await mergeInto(kubectl, [storeType, ...own], { spec });
    const annotations = { [settingsAnnotation]: live.metadata.annotations?.[settingsAnnotation] ?? null };
    await patchDatabase(place, kubectl, {
      metadata: { uid: live.metadata.uid, annotations },
      spec: { plugins, env, backup: { barmanObjectStore: whole(builtIn), retentionPolicy } },
    });
  };
}

/** Returns the pods that have not started, and have the plugin's sidecar. */
export async function pendingPods(place: Place, kubectl: Kubectl): Promise<PodObject[]> {
  const pods = await partsOf<PodObject>(place, kubectl, "pods", "cnpg.io/podRole=instance");
  return pods.filter(
    ({ spec, status }) => status?.phase === "Pending" && spec.initContainers?.some(({ name }) => name === sidecarName),
  );
}

/** For a database that has left the plugin. The operator updates no pod while one is not ready, but creates a missing one. */
export async function replacePendingPods(place: Place, kubectl: Kubectl): Promise<void> {
  for (const { metadata } of await pendingPods(place, kubectl))
    await kubectl(
      "delete",
      "pods",
      metadata.name,
      "--namespace",
      place.namespace,
      "--ignore-not-found",
      "--wait=false",
    );
}

/** Ends what Orrery has set. Keeps the variables, whose removal would restart the database. */
export async function stopArchiving(place: Place, live: Database | undefined, kubectl: Kubectl): Promise<void> {
  const archiver = live && archiverOf(live);
  if (live && archiver) {
    const spec =
      archiver === "plugin" ? withoutPlugin(live) : { backup: { barmanObjectStore: null, retentionPolicy: null } };
    await patchDatabase(place, kubectl, { metadata: { annotations: { [settingsAnnotation]: null } }, spec });
    if (archiver === "plugin" && otherPlugins(live).length === 0) await replacePendingPods(place, kubectl);
  }
  const own = [accessSecretName(place), "--namespace", place.namespace];
  if (await findObject(kubectl, storeType, ...own)) await kubectl("delete", storeType, ...own, "--ignore-not-found");
  await kubectl("delete", "secrets", ...own, "--ignore-not-found");
}

/** Gives a new database access to a folder, and returns the fields of its entry in `externalClusters`. */
export async function recoverySource(
  database: Database,
  archiver: Archiver,
  folder: string,
  context: DataContext,
): Promise<object> {
  const place = placeIn(database);
  const store = objectStore(context.access, folder, accessSecretName(place));
  await putObject(context.kubectl, accessSecret(place, context));
  if (archiver !== "plugin") return { barmanObjectStore: store };
  return { plugin: await putStore(database, { endpointCA: null, ...store }, context) };
}

/** Returns the fields of a Backup or a ScheduledBackup. */
export function methodFields(method: Archiver): object {
  return { method, pluginConfiguration: method === "plugin" ? { name: pluginName } : null };
}

/** Writes the ObjectStore of a database, and returns the reference to it. */
async function putStore(
  database: Database,
  { serverName, ...configuration }: ObjectStore,
  { kubectl, access }: DataContext,
  retentionPolicy?: string,
): Promise<object> {
  const metadata = { name: accessSecretName(database.metadata), namespace: database.metadata.namespace };
  // A ResourceQuota can require the kinds of requests and limits that the database has. A limit is the default request.
  const has = (kind: string, name: string): unknown => valueAt(database.spec, ["resources", kind, name]);
  const resources = Object.entries(sidecarResources).map(([kind, amounts]) => {
    const own = Object.entries(amounts).filter(([name]) => has(kind, name) ?? has("limits", name));
    return [kind, Object.fromEntries(own)];
  });
  const sidecar = { env: variablesFor(access), resources: Object.fromEntries(resources) };
  const spec = { configuration, retentionPolicy, instanceSidecarConfiguration: sidecar };
  await putObject(kubectl, { apiVersion: "barmancloud.cnpg.io/v1", kind: "ObjectStore", metadata, spec });
  return { name: pluginName, parameters: { barmanObjectName: metadata.name, serverName } };
}

function withoutPlugin(live: Database): object {
  const others = otherPlugins(live);
  return archiverOf(live) === "plugin" ? { plugins: others.length > 0 ? others : null } : {};
}

/** The owner of a database keeps its own variables, because a list has one manager. */
function variablesPatch({ spec: { env } }: Database, archiver: Archiver, { access }: DataContext): object {
  if (access.objectLock) return isDeepStrictEqual(env, checksumVariables) ? { env: null } : {};
  return env || archiver === "plugin" ? {} : { env: checksumVariables };
}

function placeIn({ metadata: { name, namespace = "" } }: Database): Place {
  return { name, namespace };
}
