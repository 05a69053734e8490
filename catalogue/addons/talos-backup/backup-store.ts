/** Settings of the add-on talos-backup, which databases and the fleet program also use. */
import { createRequire } from "node:module";
import { z } from "zod";
import { type ExpectedSecret, secretPlaceholder } from "../../addon.ts";

export const backupAddon = "talos-backup";
export const backupSecretKey = "backupSecretKey";
export const storeSecretName = "backup-store";

/** Public key of examples, which earlier versions of the manual showed. */
export const exampleKey = "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p";
export const exampleKeyProblem = {
  message: "is the key of an example, so you cannot decrypt the snapshots in the bucket",
  hint: "run `age-keygen -o ~/backup-key.txt`, set the public key that it prints, then run `up` and `backup`",
};

const expectedKey = 'a public key from age-keygen, which starts with "age1"';

export const backupSettings = z.strictObject({
  /** URL of an S3 server outside this cluster: `https://s3.eu-central-1.amazonaws.com`. */
  endpoint: z
    .string()
    .refine(
      (url) => /^https?:\/\/[^/?#@\s]+\/?$/.test(url) && URL.canParse(url),
      'a URL with https:// or http:// and without a path, such as "https://s3.example.net"',
    ),
  /** Region of the bucket. @default us-east-1 */
  region: z
    .string()
    .regex(/^[\w-]+$/, 'a region such as "eu-central-1"')
    .default("us-east-1"),
  /** An existing bucket. Clusters can share it: each uses the folders `etcd/<cluster>` and `postgres/<cluster>`. */
  bucket: z.string().regex(/^[A-Za-z0-9][A-Za-z0-9.-]{1,61}[A-Za-z0-9]$/, "3 to 63 letters, digits, dots and hyphens"),
  /** ID of the access key; its secret is `orrery:backupSecretKey`. */
  accessKeyId: z.string().min(1),
  /** Public key from `age-keygen`, which encrypts the snapshots. Keep the private key outside the cluster and the state. */
  publicKey: z
    .string()
    .refine((key) => !/AGE-SECRET-KEY-/i.test(key), {
      error: `${expectedKey}; this is a private key, so create a new pair`,
      abort: true,
    })
    .regex(/^age1[02-9ac-hj-np-z]{58}$/, { error: expectedKey, abort: true })
    .refine(hasChecksum, "a public key with a correct checksum; copy it again from age-keygen -y <file>"),
  /** Hours between two snapshots. After two missed ones, an alert fires. @default 1 */
  everyHours: z.literal([1, 2, 3, 4, 6, 8, 12, 24]).default(1),
  /** Days after which backups are deleted. @default 14 */
  keepDays: z.number().int().min(2).default(14),
  /** Backs up the CloudNativePG databases of add-ons. `publicKey` does not encrypt these backups. @default no backups */
  databases: z
    .strictObject({
      /** Part of each database's folder. Raise it before databases are created again, because they need an empty one. */
      generation: z.number().int().min(1),
      /** Generation whose backups new databases start from. @default they start empty */
      restoreFrom: z.number().int().min(1).optional(),
    })
    .optional(),
});
export type BackupSettings = z.output<typeof backupSettings>;

function hasChecksum(key: string): boolean {
  // Loaded on demand, because most clusters do not need it.
  const age: typeof import("age-encryption") = createRequire(import.meta.url)("age-encryption");
  try {
    new age.Encrypter().addRecipient(key);
    return true;
  } catch {
    return false;
  }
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
    description: "secret of the access key for the bucket with backups",
    name: storeSecretName,
    namespace,
    keys: { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretPlaceholder },
  };
}
