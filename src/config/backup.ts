/** Schemas of `backup`, in `orrery:shared` and in `orrery:cluster`. */
import { createRequire } from "node:module";
import { z } from "zod";
import { pemBundle } from "./certificate.ts";
import { keysIn } from "./public-keys.ts";

/** The public key in Orrery's examples. A site with a real S3 endpoint must not use it. */
export const exampleKey = "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p";
const exampleEndpoint = "https://s3.example.net";

const expectedKey = 'a public key from age-keygen, which starts with "age1"';

export const ageKey = z
  .string()
  .refine((key) => !/AGE-SECRET-KEY-/i.test(key), {
    error: `${expectedKey}; this is a private key, so create a new pair`,
    abort: true,
  })
  .refine((key) => !/^age1\w+[\s,;]+age1/.test(key), {
    error: "one key; write several keys as a list: [age1..., age1...]",
    abort: true,
  })
  .regex(/^age1([02-9ac-hj-np-z]{58}|pq1[02-9ac-hj-np-z]{1952})$/, { error: expectedKey, abort: true })
  .refine(hasChecksum, "a public key with a correct checksum; copy it again from age-keygen -y <file>");

export const keysOfOneKind =
  "either only post-quantum keys (age1pq1...) or only classic ones, which age-keygen -pq=false creates";

/** age refuses to mix the kinds, because a classic key would undo the protection of a post-quantum one. */
export function isOneKind(keys: readonly string[]): boolean {
  return new Set(keys.map((key) => key.startsWith("age1pq1"))).size < 2;
}

/** Settings that the site and the add-on talos-backup have in common. */
export const bucketSettings = z.strictObject({
  /** URL of an S3 server outside this cluster: `https://s3.eu-central-1.amazonaws.com`. */
  endpoint: z
    .string()
    .refine(
      (url) => /^https?:\/\/[^/?#@\s]+\/?$/.test(url) && URL.canParse(url),
      'a URL with https:// or http:// and without a path, such as "https://s3.example.net"',
    ),
  /** CA certificate of the S3 server in PEM. @default a public CA */
  authority: pemBundle.optional(),
  /**
   * Region of the bucket. For Amazon S3 and Backblaze B2, it's the one in `endpoint`. Use `auto` for Cloudflare R2, and the
   * server's `s3_region` for Garage. @default us-east-1
   */
  region: z
    .string()
    .regex(/^[\w-]+$/, 'a region such as "eu-central-1"')
    .default("us-east-1"),
  /** An existing bucket. Clusters can share it: each has its own folders. */
  bucket: z.string().regex(/^[A-Za-z0-9][A-Za-z0-9.-]{1,61}[A-Za-z0-9]$/, "3 to 63 letters, digits, dots and hyphens"),
  /**
   * The bucket has Object Lock, so all jobs must send checksums, which some other services refuse. The etcd backup job then
   * holds several copies of a snapshot in memory, up to 4 GiB. @default false
   */
  objectLock: z.boolean().optional(),
  /** ID of the access key; its secret is `orrery:backupSecretKey`. */
  accessKeyId: z.string().min(1),
  /**
   * Your age public key (from `age-keygen`), which encrypts the snapshots. With a list, any of the matching private
   * keys can decrypt them. Keep the private keys outside the cluster and the state.
   */
  publicKey: z.union([ageKey, z.array(ageKey).min(1).refine(isOneKind, keysOfOneKind)]),
  /** Allows a key that an earlier `up` has removed from `publicKey`. Remove this setting afterwards. @default false */
  allowRetiredKeys: z.boolean().optional(),
  /** Hours between two snapshots. After two missed ones, an alert fires. @default 1 */
  everyHours: z.literal([1, 2, 3, 4, 6, 8, 12, 24]).default(1),
  /** Days after which backups are deleted. Those from before a restore or a rebuild stay until you delete them. @default 14 */
  keepDays: z.number().int().min(2).default(14),
  /** Minimum number of backups to keep, regardless of age. It does not apply to databases. @default 7 */
  keepAtLeast: z.number().int().min(1).default(7),
  /**
   * Each cluster calls the URL in its secret `orrery:backupPingUrl` every hour, as long as all its backups are recent. A
   * monitor such as Healthchecks or Uptime Kuma notifies you when the calls stop. An HTTPS monitor needs a certificate
   * from a public CA. @default false
   */
  ping: z.boolean().optional(),
});

/** The allowed intervals between backups, in hours. Each is a divisor of 24. */
const dataEveryHours = z.literal([1, 2, 3, 4, 6, 8, 12, 24]);

export const siteBackup = bucketSettings
  .extend({
    /** Hours between two backups of a volume, a database or OpenBAO. Databases also archive their WAL. @default 24 */
    dataEveryHours: dataEveryHours.optional(),
  })
  .refine(({ publicKey, endpoint }) => !keysIn(publicKey).includes(exampleKey) || endpoint === exampleEndpoint, {
    path: ["publicKey"],
    error: "your own public key instead of the example's; create one with `age-keygen -o ~/backup-key.txt`",
  });

const itemName = z
  .string()
  .regex(
    /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\/[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/,
    'a namespace and a name, such as "photos/library"',
  );

const excludedName = z
  .string()
  .regex(
    /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\/[a-z0-9.-]{0,252}[a-z0-9*]$/,
    'a namespace and a name, such as "photos/cache" or "monitoring/*"',
  );

export const clusterBackup = z.strictObject({
  /**
   * Your own PVCs, as `<namespace>/<name>`. An entry enables the add-ons `volsync` and `snapshot-controller`, and each
   * PVC gets a 2 GiB cache PVC. For a static PersistentVolume, that cache needs a default storage class. Raw block
   * volumes and empty volumes are not backed up. @default none
   */
  volumes: z.array(itemName).optional(),
  /**
   * Your own CloudNativePG clusters, as `<namespace>/<name>`. The databases of add-ons need no entry. Backups use the
   * plugin in the add-on `cloudnative-pg-barman` if it can run. Otherwise, the database needs an image with Barman,
   * which the `standard` and `minimal` images lack. If your S3 service rejects checksums, a database without the plugin
   * and with its own `spec.env` must set `AWS_REQUEST_CHECKSUM_CALCULATION` and `AWS_RESPONSE_CHECKSUM_VALIDATION` to
   * `when_required` there. @default none
   */
  databases: z.array(itemName).optional(),
  /**
   * PVCs and databases that need no backups, as `<namespace>/<name>`. A `*` at the end matches the rest of a name.
   * `status --strict` fails for any other one without backups. An entry does not stop existing backups. @default none
   */
  exclude: z.array(excludedName).optional(),
  /**
   * Volumes whose files are all replaced or mostly deleted between two backups, such as a folder with the latest dump.
   * Orrery doesn't [check their backups for lost files](../backups.md#if-a-volume-seems-emptied), so it doesn't notice if
   * these volumes are emptied. @default none
   */
  changingVolumes: z.array(itemName).optional(),
  /**
   * Secrets that are generated in the cluster, as `<namespace>/<name>`. `up` and `backup` save them, and only keep
   * their latest values. Secrets of the Helm release that a volume belongs to, and `cert-manager/cluster-ca`, need no
   * entry. @default none
   */
  secrets: z.array(itemName).optional(),
  /**
   * Volumes, databases, Secrets or `openbao/openbao` that start empty instead of being restored. Their next backups become the
   * latest ones. Remove the entries afterwards. @default none
   */
  startEmpty: z.array(itemName).optional(),
  /** Hours between two backups of a volume, a database or OpenBAO. @default that of `orrery:shared` */
  dataEveryHours: dataEveryHours.optional(),
});

export const downstreamBackup = clusterBackup.extend({
  /**
   * ID of [its own access key](../backups.md#an-access-key-for-one-cluster) for the bucket. Its secret is
   * `orrery:backupSecretKey-<cluster>`. If you set the management cluster's key ID here, this cluster gets that key,
   * and can read and delete all of the management cluster's backups.
   * @default required if the cluster has data to back up
   */
  accessKeyId: bucketSettings.shape.accessKeyId.optional(),
});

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
