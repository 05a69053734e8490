/**
 * talos-backup sends no checksums, so a bucket with Object Lock refuses its uploads. It then writes to an S3 server in its own
 * pod, the *outbox*, and rclone uploads the file.
 * Source: github.com/minio/minio-go, v7.0.84: api-put-object-streaming.go; rclone.org/commands/rclone_serve_s3.
 */

import { shellScript } from "../../../../addons/shell-script.ts";
import type { DefaultsFacts } from "../../../../model/defaults/defaults.ts";
import { imageOf } from "../../../../model/defaults/images.ts";
import { podTrust } from "../../operations/bucket-trust.ts";
import { rcloneVariables } from "../../operations/rclone.ts";
import type { BackupSettings } from "../../plan/store-settings.ts";

const address = "127.0.0.1:9000";

export const outboxEndpoint = `http://${address}`;

/**
 * Returns the init containers with the one of talos-backup between them.
 * @param container returns the common fields for these variables
 */
export function withOutbox(
  snapshot: object,
  prefix: string,
  settings: BackupSettings,
  facts: DefaultsFacts,
  container: (env: Record<string, string>) => { resources: object },
): object[] {
  const trust = podTrust(settings.authority);
  const variables = rcloneVariables(settings, prefix);
  const volumeMounts = [{ name: "tmp", mountPath: "/tmp" }, ...trust.volumeMounts];
  const common = { image: imageOf("rclone", facts), workingDir: "/tmp", volumeMounts };
  const server = container({ ADDRESS: address, BUCKET: settings.bucket, RCLONE_CONFIG: "/dev/null", HOME: "/tmp" });
  return [
    {
      name: "outbox",
      restartPolicy: "Always",
      command: ["sh", "-c", shellScript(new URL("./outbox.sh", import.meta.url))],
      ...common,
      ...server,
      envFrom: [],
      // It holds all parts of an upload in memory, and their concatenation.
      resources: { ...server.resources, limits: { memory: "4Gi" } },
    },
    snapshot,
    {
      name: "upload",
      command: ["rclone", "copy", "--no-traverse", `./outbox/${settings.bucket}/${prefix}`, variables.FOLDER],
      ...common,
      ...container({ ...variables, ...trust.env }),
    },
  ];
}
