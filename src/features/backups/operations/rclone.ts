/** rclone in the pods that move snapshots. Source: rclone.org/s3, rclone.org/docs. */

import type { BucketAccess } from "../../../operations/snapshots/bucket.ts";
import { shellScript } from "../../../util/shell-script.ts";

/** Returns the variables for a folder of the bucket, without the credentials. */
export function rcloneVariables(
  { endpoint, region, bucket }: Pick<BucketAccess, "endpoint" | "region" | "bucket">,
  folder: string,
): Record<string, string> {
  return {
    FOLDER: `:s3:${bucket}/${folder}`,
    RCLONE_CONFIG: "/dev/null",
    RCLONE_S3_PROVIDER: "Other",
    RCLONE_S3_ENV_AUTH: "true",
    RCLONE_S3_ENDPOINT: endpoint,
    RCLONE_S3_REGION: region,
    // The key need not be allowed to create buckets.
    RCLONE_S3_NO_CHECK_BUCKET: "true",
    RCLONE_USE_SERVER_MODTIME: "true",
  };
}

/** Returns a command that runs scripts, and then deletes old snapshots. It writes to its working directory. */
export function thenExpire(...scripts: URL[]): string[] {
  return ["sh", "-c", [...scripts, new URL("./expire.sh", import.meta.url)].map(shellScript).join("")];
}
