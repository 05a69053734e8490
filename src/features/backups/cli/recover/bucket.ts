/** Reads the backups of a cluster in the bucket that the stack files name, which can be a copy of the deployed one. */

import type { ClusterState } from "../../../../cli/cluster-state/cluster-state.ts";
import { storedIn } from "../../../../cli/state/format.ts";
import { machineSecretsIn } from "../../../../cli/state/key-edits.ts";
import type { BucketAccess } from "../../../../operations/snapshots/bucket.ts";
import { passwordOf } from "../../../../operations/snapshots/identity.ts";
import { openStore, type Store, type StoreAccess } from "../../../../operations/snapshots/store.ts";
import type { ClusterPlan } from "../../../../program/plan/plan.ts";
import { methodOf } from "../../operations/data/methods.ts";
import { pointFor } from "../../operations/data/point-for.ts";
import { dataOwner, dataPasswords } from "../../operations/data/record.ts";
import type { DataContext, RestorePoint } from "../../operations/data/types.ts";
import { earlierPasswordsIn } from "../../operations/earlier-keys.ts";
import { bucketOf, usesSiteBucket } from "../../plan/settings.ts";
import { maxAgeHours, snapshotPrefix } from "../../plan/store-settings.ts";
import { destinationOf, secretOf, secretVariable, withGivenKey } from "../recovery-file/destination.ts";
import type { ListedItem } from "./losses.ts";

type Place = Pick<BucketAccess, "endpoint" | "bucket">;

export function isSamePlace(one: Place | undefined, other: Place | undefined): boolean {
  return one?.endpoint === other?.endpoint && one?.bucket === other?.bucket;
}

/**
 * Returns the deployed store if the stack files name no other one.
 * @throws Error if this machine does not have the secret for another one
 */
export async function storeFor(
  { outputs, stack: { engine, name } }: ClusterState,
  plan: ClusterPlan | undefined,
): Promise<Store | undefined> {
  const isLab = engine.settings.lab !== undefined;
  const deployed = outputs.backupStore as StoreAccess | undefined;
  const wanted = plan && bucketOf(plan.config);
  if (!plan || !wanted || isSamePlace(deployed, wanted)) {
    const access = deployed && {
      ...deployed,
      ...(wanted && { authority: wanted.authority, objectLock: wanted.objectLock }),
    };
    return withGivenKey(openStore(access, isLab), plan?.shared.backup, plan?.config);
  }
  const site =
    isSamePlace(plan.shared.backup, wanted) && usesSiteBucket(plan.config, plan.shared)
      ? destinationOf(engine)
      : undefined;
  const destination = site ?? { ...wanted, stacks: [name] };
  const given = process.env[secretVariable] ?? "";
  const secretAccessKey: string =
    (site && given) || (await secretOf(engine, destination).catch((error: unknown) => given || Promise.reject(error)));
  const { endpoint, authority, objectLock, region, bucket, accessKeyId } = destination;
  const login = { endpoint, authority, objectLock, region, bucket, accessKeyId, secretAccessKey };
  const own = {
    publicKey: wanted.publicKey,
    prefix: snapshotPrefix(plan.facts.name),
    maxAgeHours: maxAgeHours(wanted),
  };
  return openStore({ ...login, ...own }, isLab);
}

/** Returns the backup that an item gets if it is lost. It needs no cluster. */
export async function backupOf(
  { item, downstream }: ListedItem,
  { state, stored }: ClusterState,
  { access }: Store,
  { until, line }: Pick<DataContext, "until" | "line">,
): Promise<RestorePoint | undefined> {
  const resources = storedIn(state);
  const context = {
    ...dataPasswords(passwordOf(machineSecretsIn(resources)), earlierPasswordsIn(resources), downstream),
    ...{ schedule: "", keepDays: 0, keepAtLeast: 0, access, until, line, progress() {} },
    cluster: dataOwner(stored?.name ?? "", downstream),
    kubectl: () => Promise.reject(new Error("the cluster is lost")),
  };
  return pointFor(item, await methodOf(item).list(item, context), context);
}
