import { bucketOf, openBuckets } from "../../../../src/lab/s3/buckets.ts";
import { serveBuckets } from "../../../../src/lab/s3/server.ts";
import type { World } from "../../../../src/lab/world/world.ts";
import type { StoreAccess } from "../../../../src/operations/snapshots/store.ts";
import { ownBackupSettings } from "../../../support/backup-settings.ts";

/** Gives a world buckets in a folder, and returns the access of the cluster luna to one of them. */
export async function openBucketRig(world: World, folder: string) {
  openBuckets(world, folder);
  const { url: endpoint, close } = await serveBuckets(world);
  const keys = { accessKeyId: "test", secretAccessKey: "secret-of-test", publicKey: ownBackupSettings.publicKey };
  const place = { endpoint, region: "us-east-1", bucket: "backups", prefix: "etcd/luna" };
  const access: StoreAccess = { ...place, ...keys, maxAgeHours: 3 };
  return { access, files: bucketOf(world, access.bucket), close };
}
