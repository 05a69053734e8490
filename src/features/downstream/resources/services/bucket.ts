/**
 * A bucket and a user for a downstream cluster in the add-on seaweedfs. The job runs in the add-on's namespace, because
 * only its pods can reach the master.
 * Source: github.com/seaweedfs/seaweedfs, 4.18: `weed shell`, and a running server.
 */

import { shellScript } from "../../../../addons/shell-script.ts";
import { bucketScript, internalHost } from "../../../../catalogue/seaweedfs/server.ts";
import type { DefaultsFacts } from "../../../../model/defaults/defaults.ts";
import { imageOf } from "../../../../model/defaults/images.ts";
import { type KubernetesObject, secretPlaceholder } from "../../../../model/facts.ts";
import { cronJob, environment, podSpec } from "./objects.ts";
import { pushedLocally } from "./secrets.ts";

const namespace = "seaweedfs";

const userScript = shellScript(new URL("bucket-user.sh", import.meta.url));

/** Name of a cluster's bucket, and of its user. */
function bucketOf(cluster: string): string {
  return `downstream-${cluster}`;
}

/** @param key name of the source of the user's secret key */
export function bucketObjects(cluster: string, key: string, management: DefaultsFacts): KubernetesObject[] {
  const name = `${cluster}-bucket`;
  const container = {
    name: "bucket",
    image: imageOf("seaweedfs", management),
    // The script waits for the server without a limit.
    command: ["timeout", "100", "sh", "-euc", `${bucketScript}${userScript}`, "bucket", bucketOf(cluster)],
    env: [
      ...environment({ BUCKETS_MASTER: `${internalHost}:9333` }),
      { name: "SECRET_KEY", valueFrom: { secretKeyRef: { name, key: "key" } } },
    ],
  };
  return [
    ...pushedLocally({ name, namespace, keys: { key: secretPlaceholder } }, key),
    cronJob(name, namespace, podSpec(container, { automountServiceAccountToken: false })),
  ];
}

/** Returns the keys of the Secret for applications, with the names that the SDKs of AWS read from the environment. */
export function bucketKeys(cluster: string, host: string): Record<string, string> {
  return {
    AWS_ACCESS_KEY_ID: bucketOf(cluster),
    AWS_SECRET_ACCESS_KEY: secretPlaceholder,
    AWS_ENDPOINT_URL: `https://${host}`,
    AWS_REGION: "us-east-1",
    BUCKET_NAME: bucketOf(cluster),
  };
}
