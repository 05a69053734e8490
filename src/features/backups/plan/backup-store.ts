import * as pulumi from "@pulumi/pulumi";
import { backupAddon, backupSecretKey } from "../../../addons/backup-store.ts";
import { isRehearsal } from "../../../operations/snapshots/rehearsal.ts";
import type { StoreAccess } from "../../../operations/snapshots/store.ts";
import type { CheckedPlan } from "../../../program/cluster/checked-plan.ts";
import { bucketOf } from "./settings.ts";
import { downstreamSecretKey, maxAgeHours, snapshotPrefix } from "./store-settings.ts";

/** Returns the access to the cluster's snapshots; undefined without the add-on, or if another tool creates its Secret. */
export function backupStoreOf({ facts, config, addons, secrets }: CheckedPlan): pulumi.Output<StoreAccess> | undefined {
  const data = bucketOf(config);
  const secret = secrets[backupSecretKey];
  if (!data || !secret || !addons.some(({ name }) => name === backupAddon)) return undefined;
  const { endpoint, authority, region, bucket, accessKeyId, publicKey } = data;
  const access = { endpoint, region, bucket, accessKeyId, publicKey, prefix: snapshotPrefix(facts.name) };
  return pulumi.secret(
    secret.apply((secretAccessKey) => ({
      ...access,
      ...(data.objectLock && { objectLock: true }),
      ...(authority && { authority }),
      secretAccessKey,
      maxAgeHours: maxAgeHours(data),
    })),
  );
}

/** Returns the secrets of the access keys that downstream clusters have for themselves, by cluster. */
export function downstreamBackupKeys({ managed = [], secrets }: CheckedPlan): Record<string, pulumi.Output<string>> {
  return Object.fromEntries(
    managed.flatMap(({ name, backups }) => {
      const secret = backups?.accessKeyId && secrets[downstreamSecretKey(name)];
      return secret ? [[name, secret]] : [];
    }),
  );
}

/**
 * Returns the secrets that the add-ons receive.
 * In a rehearsal, add-ons get a wrong key for the bucket. That also stops the scheduled jobs that Git delivers.
 */
export function secretsOfAddons({ secrets }: CheckedPlan): CheckedPlan["secrets"] {
  if (!isRehearsal() || !secrets[backupSecretKey]) return secrets;
  return { ...secrets, [backupSecretKey]: pulumi.secret("none-in-a-rehearsal") };
}
