/**
 * Backups of the CloudNativePG databases of all add-ons, in the bucket of talos-backup.
 * Source: github.com/cloudnative-pg/cloudnative-pg, v1.27.1: docs/src/appendixes/backup_barmanobjectstore.md,
 * docs/src/recovery.md. Only the setting `backup` uses the Barman Cloud plugin.
 */

import type { ClusterFacts, ExpectedSecret, KubernetesObject, Values } from "../../../addons/addon.ts";
import { backupAddon } from "../../../addons/backup-store.ts";
import type { Addons } from "../../../addons/plan/feature-addons.ts";
import { objectStore, storeKeys, withChecksumVariables } from "../operations/data/postgres/barman.ts";
import { generationFolder } from "../operations/data/postgres/generations.ts";
import { type BackupSettings, storeSecret, storeSecretName } from "./store-settings.ts";

const apiVersion = "postgresql.cnpg.io/v1";

export default { objects: withDatabaseBackups, secrets: databaseSecrets } satisfies Addons;

/** Adds WAL archiving and a daily backup to each database without its own. @param settings of all add-ons */
export function withDatabaseBackups(
  objects: KubernetesObject[],
  { name: cluster }: ClusterFacts,
  settings: Readonly<Values>,
): KubernetesObject[] {
  const store = settings[backupAddon] as BackupSettings | undefined;
  if (!store?.databases) return objects;
  const { generation, restoreFrom } = store.databases;
  return objects.flatMap((object): KubernetesObject | KubernetesObject[] => {
    const spec = object.spec as
      | { backup?: unknown; env?: { name: string }[]; bootstrap?: { initdb?: Values } }
      | undefined;
    if (object.apiVersion !== apiVersion || object.kind !== "Cluster" || spec?.backup) return object;
    const { name, namespace } = object.metadata;
    const folder = (number: number) =>
      objectStore(store, generationFolder(cluster, { namespace: String(namespace), name }, number), storeSecretName);
    const { database = "app", owner = database } = spec?.bootstrap?.initdb ?? {};
    const recovery = restoreFrom && {
      bootstrap: { recovery: { source: "backup", database, owner } },
      externalClusters: [{ name: "backup", barmanObjectStore: folder(restoreFrom) }],
    };
    const backup = { barmanObjectStore: folder(generation), retentionPolicy: `${store.keepDays}d` };
    const env = withChecksumVariables(store, spec?.env);
    return [
      { ...object, spec: { ...spec, ...(recovery || {}), env, backup } },
      {
        apiVersion,
        kind: "ScheduledBackup",
        // A new generation needs a base backup immediately.
        metadata: { name: `${name}-${generation}`, namespace },
        // The first field is the second.
        spec: { cluster: { name }, schedule: "0 37 1 * * *", immediate: true, backupOwnerReference: "self" },
      },
    ];
  });
}

/** Returns the Secrets for the databases that {@link withDatabaseBackups} has changed. */
function databaseSecrets(objects: KubernetesObject[], settings: Readonly<Values>): ExpectedSecret[] {
  const store = settings[backupAddon] as BackupSettings | undefined;
  if (!store?.databases) return [];
  const scheduled = objects.filter((object) => object.apiVersion === apiVersion && object.kind === "ScheduledBackup");
  return [...new Set(scheduled.map(({ metadata }) => metadata.namespace ?? ""))].map((namespace) => {
    const secret = storeSecret(store, namespace);
    return { ...secret, keys: { ...secret.keys, ...storeKeys(store) } };
  });
}
