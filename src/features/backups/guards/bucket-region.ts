import type { ClusterConfig } from "../../../config/index.ts";
import { bucketOf } from "../plan/settings.ts";

/** Finds the region in hosts such as `s3.eu-west-1.amazonaws.com` and `s3-eu-west-1.amazonaws.com`. */
const amazonRegion = /(?:\.|s3-)([a-z]{2}(?:-[a-z]+)+-\d+)\.(?:vpce\.)?amazonaws\.com(?:\.cn)?$/;

/** Requests are signed for `region`, and Amazon rejects a signature for another region than that of its endpoint. */
export function bucketRegionWarnings(config: ClusterConfig): string[] {
  const settings = bucketOf(config);
  if (!settings) return [];
  const { bucket, endpoint, region } = settings;
  const expected = amazonRegion.exec(new URL(endpoint).hostname)?.[1];
  if (!expected || expected === region) return [];
  return [
    `the bucket ${bucket} has the region ${region}, but its endpoint is in ${expected}, so Amazon rejects the backups; set \`region: ${expected}\` next to \`endpoint\`, or correct the endpoint`,
  ];
}
