/**
 * The CronJob that calls a monitor while the bucket has recent backups. If each backup called the URL itself, the hourly
 * snapshots of etcd would hide a database whose backups have stopped.
 * Source: healthchecks.io/docs/http_api; github.com/louislam/uptime-kuma: server/routers/api-router.js (`/api/push`).
 */

import { type ExpectedSecret, type KubernetesObject, secretPlaceholder } from "../../../../addons/addon.ts";
import { backupAddon } from "../../../../addons/backup-store.ts";
import { shellScript } from "../../../../addons/shell-script.ts";
import type { DefaultsFacts } from "../../../../model/defaults/defaults.ts";
import { imageOf } from "../../../../model/defaults/images.ts";
import { podTrust } from "../../operations/bucket-trust.ts";
import { rcloneVariables } from "../../operations/rclone.ts";
import type { BackupSettings } from "../../plan/store-settings.ts";
import { container, podSettings } from "./snapshot-job.ts";

export interface ExpectedBackup {
  folder: string;
  /** Filter of rclone for the files of which each backup writes one. */
  pattern: string;
  maxAgeHours: number;
}

const name = "backup-ping";

export const pingSecret: ExpectedSecret = {
  configKey: "backupPingUrl",
  description: "URL of this cluster's check in Healthchecks, or of its push monitor in Uptime Kuma",
  name,
  namespace: backupAddon,
  keys: { PING_URL: secretPlaceholder },
};

export function pingJob(
  expected: readonly ExpectedBackup[],
  settings: BackupSettings,
  facts: DefaultsFacts,
): KubernetesObject {
  const trust = podTrust(settings.authority);
  const lines = expected.map(({ maxAgeHours, folder, pattern }) => `${maxAgeHours} ${folder} ${pattern}`);
  const check = {
    name: "check",
    image: imageOf("rclone", facts),
    command: ["sh", "-c", shellScript(new URL("./check-ages.sh", import.meta.url))],
    ...container({ ...rcloneVariables(settings, ""), BACKUPS: lines.join("\n"), ...trust.env }),
    volumeMounts: [{ name: "tmp", mountPath: "/tmp" }, ...trust.volumeMounts],
  };
  const ping = {
    name: "ping",
    image: imageOf("curl", facts),
    command: ["sh", "-c", shellScript(new URL("./ping.sh", import.meta.url))],
    workingDir: "/tmp",
    ...container({ HOME: "/tmp" }),
    envFrom: [{ secretRef: { name } }],
    volumeMounts: [{ name: "tmp", mountPath: "/tmp" }],
  };
  const pod = {
    restartPolicy: "Never",
    automountServiceAccountToken: false,
    ...podSettings(),
    initContainers: [check],
    containers: [ping],
    volumes: [{ name: "tmp", emptyDir: {} }, ...trust.volumes],
  };
  const template = { ...(settings.authority && { metadata: { annotations: trust.annotations } }), spec: pod };
  return {
    apiVersion: "batch/v1",
    kind: "CronJob",
    metadata: { name, namespace: backupAddon },
    spec: {
      schedule: "27 * * * *",
      timeZone: "Etc/UTC",
      concurrencyPolicy: "Forbid",
      jobTemplate: { spec: { backoffLimit: 2, activeDeadlineSeconds: 1200, template } },
    },
  };
}
