import * as pulumi from "@pulumi/pulumi";
import {
  backupAddon,
  backupSecretKey,
  backupSettings,
  maxAgeHours,
  snapshotPrefix,
} from "../../catalogue/addons/talos-backup/backup-store.ts";
import type { StoreAccess } from "../../operations/backup/store.ts";
import type { CheckedPlan } from "./checked-plan.ts";

/** Returns the access to the cluster's snapshots; undefined without the add-on, or if another tool creates its Secret. */
export function backupStoreOf({ facts, config, addons, secrets }: CheckedPlan): pulumi.Output<StoreAccess> | undefined {
  const { data } = backupSettings.safeParse(
    (config.addons[backupAddon] as { settings?: unknown } | undefined)?.settings,
  );
  const secret = secrets[backupSecretKey];
  if (!data || !secret || !addons.some(({ name }) => name === backupAddon)) return undefined;
  const { endpoint, region, bucket, accessKeyId, publicKey } = data;
  const access = { endpoint, region, bucket, accessKeyId, publicKey, prefix: snapshotPrefix(facts.name) };
  return pulumi.secret(
    secret.apply((secretAccessKey) => ({ ...access, secretAccessKey, maxAgeHours: maxAgeHours(data) })),
  );
}
