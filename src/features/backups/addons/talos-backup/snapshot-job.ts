/** The CronJob that saves snapshots of etcd, for the cluster itself or for one of its downstream clusters. */

import type { KubernetesObject, Values } from "../../../../addons/addon.ts";
import { backupAddon } from "../../../../addons/backup-store.ts";
import { keysIn } from "../../../../config/public-keys.ts";
import type { DefaultsFacts } from "../../../../model/defaults/defaults.ts";
import { imageOf } from "../../../../model/defaults/images.ts";
import { podTrust } from "../../operations/bucket-trust.ts";
import { rcloneVariables, thenExpire } from "../../operations/rclone.ts";
import { type BackupSettings, maxAgeHours, storeSecretName } from "../../plan/store-settings.ts";
import { outboxEndpoint, withOutbox } from "./outbox.ts";

interface Job {
  name: string;
  cluster: string;
  /** Folder in the bucket. */
  prefix: string;
  /**
   * Container that writes a talosconfig to the file `config`, with the service account of the job's name.
   * @default Talos provides one
   */
  fetch?: { image: string; command: string[] };
}

/** talos-backup deletes nothing. rclone only runs after it has succeeded, so the newest snapshot always remains. */
export function snapshotJob(
  { name, cluster, prefix, fetch }: Job,
  settings: BackupSettings,
  facts: DefaultsFacts,
): KubernetesObject {
  const { endpoint, region, bucket, publicKey, everyHours, keepDays, keepAtLeast } = settings;
  const trust = podTrust(settings.authority);
  const [firstKey = "", ...otherKeys] = keysIn(publicKey);
  const snapshot = {
    name: "snapshot",
    image: imageOf("talos-backup", facts),
    command: ["/talos-backup"],
    workingDir: "/tmp",
    ...container({
      CUSTOM_S3_ENDPOINT: settings.objectLock ? outboxEndpoint : endpoint.replace(/\/$/, ""),
      AWS_REGION: region,
      BUCKET: bucket,
      S3_PREFIX: prefix,
      CLUSTER_NAME: cluster,
      // talos-backup joins both variables: pkg/config/service.go.
      AGE_X25519_PUBLIC_KEY: firstKey,
      ...(otherKeys.length > 0 && { AGE_RECIPIENT_PUBLIC_KEY: otherKeys.join(",") }),
      USE_PATH_STYLE: "true",
      HOME: "/tmp",
      ...trust.env,
    }),
    volumeMounts: [
      { name: "tmp", mountPath: "/tmp" },
      { name: "talos", mountPath: "/var/run/secrets/talos.dev" },
      ...trust.volumeMounts,
    ],
  };
  const scripts = ["./unlock.sh", "./keep-earlier.sh", "./keep-shared.sh"];
  const retention = {
    name: "retention",
    image: imageOf("rclone", facts),
    command: thenExpire(...scripts.map((script) => new URL(script, import.meta.url))),
    workingDir: "/tmp",
    ...container({
      ...rcloneVariables(settings, prefix),
      VOLUMES: `:s3:${bucket}/${prefix.replace(/^etcd/, "data")}/volume`,
      // The names of talos-backup and of Orrery end with a time.
      PATTERN: "/*T??:??:*[0-9Z].snap.age",
      KEEP_DAYS: String(keepDays),
      KEEP_AT_LEAST: String(keepAtLeast),
      TOKEN_FILE: "/account/token",
      ...trust.env,
    }),
    volumeMounts: [
      { name: "tmp", mountPath: "/tmp" },
      { name: "account", mountPath: "/account" },
      ...trust.volumeMounts,
    ],
  };
  const talosconfig = fetch && {
    name: "talosconfig",
    ...fetch,
    workingDir: "/talos",
    ...container({ HOME: "/tmp" }),
    envFrom: [],
    volumeMounts: [
      { name: "tmp", mountPath: "/tmp" },
      { name: "talos", mountPath: "/talos" },
    ],
  };
  const steps = settings.objectLock ? withOutbox(snapshot, prefix, settings, facts, container) : [snapshot];
  const pod = {
    restartPolicy: "Never",
    ...(fetch ? { serviceAccountName: name } : { automountServiceAccountToken: false }),
    ...podSettings(),
    initContainers: talosconfig ? [talosconfig, ...steps] : steps,
    containers: [retention],
    volumes: [
      { name: "tmp", emptyDir: {} },
      { name: "talos", ...(fetch ? { emptyDir: { medium: "Memory" } } : { secret: { secretName: name } }) },
      // Kubernetes does not accept a token with this audience.
      { name: "account", projected: { sources: [{ serviceAccountToken: { path: "token", audience: backupAddon } }] } },
      ...trust.volumes,
    ],
  };
  const template = { ...(settings.authority && { metadata: { annotations: trust.annotations } }), spec: pod };
  return {
    apiVersion: "batch/v1",
    kind: "CronJob",
    metadata: { name, namespace: backupAddon },
    spec: {
      schedule: everyHours === 24 ? "7 0 * * *" : `7 */${everyHours} * * *`,
      timeZone: "Etc/UTC",
      concurrencyPolicy: "Forbid",
      jobTemplate: { spec: { backoffLimit: 2, activeDeadlineSeconds: 3000, template } },
    },
  };
}

export function podSettings(): Values {
  return {
    securityContext: {
      runAsNonRoot: true,
      runAsUser: 1000,
      runAsGroup: 1000,
      seccompProfile: { type: "RuntimeDefault" },
    },
    tolerations: [{ key: "node-role.kubernetes.io/control-plane", operator: "Exists", effect: "NoSchedule" }],
  };
}

export function container(env: Record<string, string>) {
  return {
    env: Object.entries(env).map(([name, value]) => ({ name, value })),
    envFrom: [{ secretRef: { name: storeSecretName } }],
    // `orrery backup` reports this message.
    terminationMessagePolicy: "FallbackToLogsOnError",
    resources: { requests: { cpu: "50m", memory: "64Mi" }, limits: { memory: "512Mi" } },
    securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: ["ALL"] } },
  };
}

/** Returns the alert for a CronJob. The creation time stands in for a job that has never succeeded. */
export function missingRule(job: string, settings: BackupSettings): Values {
  const hours = maxAgeHours(settings);
  const time = (metric: string) => `max by (cluster) (${metric}{namespace="${backupAddon}", cronjob="${job}"})`;
  const isOwn = job === backupAddon;
  return {
    alert: "EtcdBackupMissing",
    expr: `time() - (${time("kube_cronjob_status_last_successful_time")} or ${time("kube_cronjob_created")}) > ${hours * 3600}`,
    labels: { severity: "critical", ...(isOwn ? {} : { cronjob: job }) },
    annotations: {
      summary: `No backup of etcd has succeeded for ${hours} hours. Check the jobs ${isOwn ? "" : `of ${job} `}in ${backupAddon}.`,
    },
  };
}
