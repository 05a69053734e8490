/** Finds the bucket for a site's recovery files. */
import { basename } from "node:path";
import { backupSecretKey } from "../../../../addons/backup-store.ts";
import { localBackendOf } from "../../../../cli/backend/local-backend.ts";
import { storeOf } from "../../../../cli/cluster-state/cluster-files.ts";
import type { Engine } from "../../../../cli/engine/engine.ts";
import { exampleKey } from "../../../../config/backup.ts";
import type { ClusterConfig } from "../../../../config/cluster.ts";
import { keysIn, type PublicKeys } from "../../../../config/public-keys.ts";
import type { SharedConfig } from "../../../../config/shared.ts";
import { observe } from "../../../../model/observation.ts";
import { Bucket, type BucketAccess, serverOf } from "../../../../operations/snapshots/bucket.ts";
import { Store } from "../../../../operations/snapshots/store.ts";
import { sharedStack } from "../../../../program/names.ts";
import { entryOf } from "../../plan/settings.ts";
import { type BucketChoice, choicesOf } from "./coverage.ts";
import { RecoveryStore, type Retention } from "./store.ts";

export const secretVariable = "ORRERY_BACKUP_SECRET_KEY";

export interface Destination extends Omit<BucketAccess, "secretAccessKey">, Retention {
  publicKey: PublicKeys;
  allowRetiredKeys?: boolean;
  /** Stacks that can have the secret of the access key. */
  stacks: string[];
}

/** Returns a name that distinguishes the sites in a bucket, and that a fresh clone can compute. */
export function siteName({ project, folders, settings }: Engine): string {
  return settings.lab ? `${project}.lab` : basename(localBackendOf(folders.project) ?? project);
}

/**
 * Returns the site's bucket, or else that of the add-on talos-backup in the first cluster; undefined if there is none.
 * That of a cluster can have earlier files, but only gets new ones without a `coverageGap`.
 * @throws Error if the public key is that of an example
 */
export function destinationOf(engine: Engine): Destination | undefined {
  const { site, own } = choicesOf(engine);
  const found = site ?? own.find(({ bucket }) => bucket)?.bucket;
  if (!found) return undefined;
  if (keysIn(found.publicKey).includes(exampleKey) && !engine.settings.lab) {
    throw new Error("publicKey is the key of an example; set one from `age-keygen -o ~/backup-key.txt`");
  }
  const users = own.filter(({ bucket = site }) => isSameLogin(bucket, found)).map(({ stack }) => stack);
  return { ...found, stacks: site ? [sharedStack, ...users] : users };
}

/** @throws Error if this machine does not have the secret of the access key */
export async function openRecoveryStore(engine: Engine, destination: Destination): Promise<RecoveryStore> {
  const secretAccessKey = process.env[secretVariable] || (await secretOf(engine, destination));
  return new RecoveryStore(new Bucket({ ...destination, secretAccessKey }), siteName(engine));
}

/** Prefers the cluster's own secret, because a given one can be for another bucket. */
export async function openClusterStore(engine: Engine, stack: string, bucket: BucketChoice): Promise<RecoveryStore> {
  const secretAccessKey = await secretOf(engine, { ...bucket, stacks: [stack] }).catch(
    (error: unknown) => process.env[secretVariable] || Promise.reject(error),
  );
  return new RecoveryStore(new Bucket({ ...bucket, secretAccessKey }), siteName(engine));
}

export async function secretOf(engine: Engine, destination: Destination): Promise<string> {
  const { stacks, endpoint, accessKeyId } = destination;
  // The lab's own buckets accept any secret.
  if (serverOf(endpoint) !== endpoint) return "lab";
  for (const stack of stacks) {
    const secret = await observe(() => engine.run(stack, ["config", "get", `orrery:${backupSecretKey}`]));
    if (secret.isKnown && secret.value) return secret.value.trim();
  }
  const saved = stacks
    .map((stack) => storeOf(engine.folders, stack)?.access)
    .find((each) => isSameLogin(each, destination));
  if (saved) return saved.secretAccessKey;
  throw new Error(
    `the secret of the access key ${accessKeyId} for ${endpoint} is not available; set ${secretVariable}`,
  );
}

/**
 * Prefers a given secret for the site's bucket, because the key in the state can be revoked by the time of a recovery.
 * A cluster with its own access key keeps that, because commands copy the key into its namespaces.
 * @param config undefined if it is not readable
 */
export function withGivenKey(
  store: Store | undefined,
  site: SharedConfig["backup"],
  config: ClusterConfig | undefined,
): Store | undefined {
  const wanted = config ? (entryOf(config).settings?.accessKeyId ?? site?.accessKeyId) : store?.access.accessKeyId;
  if (wanted !== site?.accessKeyId) return store;
  const secretAccessKey = process.env[secretVariable];
  if (!store || !secretAccessKey || store.access.endpoint !== site?.endpoint || store.access.bucket !== site.bucket)
    return store;
  return new Store({ ...store.access, authority: site.authority, accessKeyId: site.accessKeyId, secretAccessKey });
}

type Login = Pick<BucketAccess, "endpoint" | "accessKeyId">;

function isSameLogin(one: Login | undefined, other: Login): boolean {
  return one?.endpoint === other.endpoint && one.accessKeyId === other.accessKeyId;
}
