/** Settings of the add-on talos-backup, and the names in its bucket, which databases and the Orrery CLI also use. */
import { z } from "zod";
import { type ExpectedSecret, secretPlaceholder } from "../../../addons/addon.ts";
import { backupSecretDescription, backupSecretKey } from "../../../addons/backup-store.ts";
import { bucketSettings } from "../../../config/backup.ts";

export const storeSecretName = "backup-store";

export const exampleKeyProblem = {
  message: "is the key of an example, so you cannot decrypt the snapshots in the bucket",
  hint: "run `age-keygen -o ~/backup-key.txt`, set the public key that it prints, then run `up` and `backup`",
};

export const backupSettings = bucketSettings.extend({
  /** Backs up the CloudNativePG databases of add-ons. `publicKey` does not encrypt these backups. @default no backups */
  databases: z
    .strictObject({
      /** Part of each database's folder. Increase it before you recreate databases, because they need an empty one. */
      generation: z.number().int().min(1),
      /**
       * Generation whose backups new databases start from. If Argo CD, Flux or Sveltos delivers a database, pause that tool
       * before you delete the database, and resume it once it has this setting. @default they start empty
       */
      restoreFrom: z.number().int().min(1).optional(),
    })
    .optional(),
});
export type BackupSettings = z.output<typeof backupSettings>;

/** Returns the secret key for the own access key of a downstream cluster. */
export function downstreamSecretKey(cluster: string): string {
  return `${backupSecretKey}-${cluster}`;
}

export function snapshotPrefix(cluster: string): string {
  return `etcd/${cluster}`;
}

/** Returns the age of the newest snapshot that causes an alert: two missed snapshots, and an hour for the job. */
export function maxAgeHours({ everyHours }: BackupSettings): number {
  return 2 * everyHours + 1;
}

export function storeSecret({ accessKeyId }: BackupSettings, namespace: string): ExpectedSecret {
  return {
    configKey: backupSecretKey,
    description: backupSecretDescription,
    name: storeSecretName,
    namespace,
    keys: { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretPlaceholder },
  };
}

/** Returns the folder of a downstream cluster. Lists and the expiry ignore subfolders. @param prefix of its management cluster */
export function downstreamPrefix(prefix: string, cluster: string): string {
  return `${prefix}/downstream/${cluster}`;
}
