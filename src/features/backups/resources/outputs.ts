import * as pulumi from "@pulumi/pulumi";
import type { CheckedPlan } from "../../../program/cluster/checked-plan.ts";
import type { Components } from "../../../program/cluster/components.ts";
import type { Outputs } from "../../../program/options.ts";
import { dataPassword } from "../operations/data/record.ts";
import { earlierPasswordsIn } from "../operations/earlier-keys.ts";
import { backupStoreOf, downstreamBackupKeys } from "../plan/backup-store.ts";

declare module "../../../program/plan/cluster-plan.ts" {
  interface ClusterPlan {
    /** Keys that `publicKey` has had; only set once the guards have passed. @default none */
    retiredKeys?: string[];
  }
}

/** Returns the outputs from which the commands read the bucket, its keys, and what is backed up. */
export function backupOutputs(plan: CheckedPlan, { talos }: Components): Outputs {
  const backupStore = backupStoreOf(plan);
  const ownKeys = downstreamBackupKeys(plan);
  const earlier = earlierPasswordsIn(plan.deployed.resources);
  return {
    ...(backupStore ? { backupStore } : {}),
    ...(Object.keys(ownKeys).length > 0 ? { downstreamBackupKeys: pulumi.secret(ownKeys) } : {}),
    ...(plan.retiredKeys?.length ? { retiredKeys: plan.retiredKeys } : {}),
    ...(plan.backups
      ? { backups: plan.backups, backupPassword: talos.snapshotPassword.apply((password) => dataPassword(password)) }
      : {}),
    ...(earlier.length > 0 ? { earlierBackupPasswords: pulumi.secret(earlier.map((each) => dataPassword(each))) } : {}),
  };
}
