/**
 * The policy for an access key that only a single cluster has, together with its downstream clusters.
 * Source: docs.aws.amazon.com/AmazonS3/latest/userguide/using-with-s3-policy-actions.html.
 */
import { dataOwner } from "./data/record.ts";

/** Folders of the bucket in which each cluster has its own. */
const roots = ["etcd", "data", "postgres"];

/**
 * Returns the folders that the key of a cluster needs. A downstream cluster only needs that of its data, because its
 * management cluster takes the snapshots of its etcd.
 */
function ownFolders(cluster: string, downstream?: string): string[] {
  return (downstream === undefined ? roots : ["data"]).map((root) => `${root}/${dataOwner(cluster, downstream)}`);
}

/** @param downstream one of its downstream clusters. @default the key is for the cluster itself */
export function accessPolicy(bucket: string, cluster: string, downstream?: string): object {
  const arn = `arn:aws:s3:::${bucket}`;
  // SeaweedFS has its own names for the steps of a multipart upload, which other services do not know.
  const ofObjects = ["GetObject", "PutObject", "DeleteObject", "*Upload*"];
  // rclone first asks whether the name of a folder is that of an object.
  const folders = ownFolders(cluster, downstream).flatMap((folder) => [`${arn}/${folder}`, `${arn}/${folder}/*`]);
  return {
    Version: "2012-10-17",
    Statement: [
      // Barman starts with HeadBucket, which fails if lists are limited to a prefix. SeaweedFS needs the folders.
      { Effect: "Allow", Action: ["s3:ListBucket", "s3:GetBucketLocation"], Resource: [arn, ...folders] },
      { Effect: "Allow", Action: ofObjects.map((action) => `s3:${action}`), Resource: folders },
    ],
  };
}
