import { rcloneImage, rcloneVariables, thenExpire } from "../../../operations/backup/rclone.ts";
import { type ClusterFacts, defineAddon, type KubernetesObject, type Values } from "../../addon.ts";
import {
  type BackupSettings,
  backupSettings,
  exampleKey,
  maxAgeHours,
  backupAddon as name,
  snapshotPrefix,
  storeSecret,
  storeSecretName,
} from "./backup-store.ts";

const metadata = { name, namespace: name };
const role = "os:etcd:backup";

export default defineAddon({
  description: "scheduled, encrypted snapshots of etcd in an S3 bucket, with retention and an alert",
  tested: "pods",
  sources: [
    "https://github.com/siderolabs/talos-backup, 0b3984d: cronjob.sample.yaml, pkg/config/service.go, pkg/s3/s3.go",
    "https://rclone.org/commands/rclone_delete/ and https://rclone.org/s3/",
  ],
  namespace: { name, podSecurity: "restricted" },
  settings: backupSettings,
  example: {
    endpoint: "https://s3.example.net",
    bucket: "backups",
    accessKeyId: "orrery",
    publicKey: exampleKey,
  },
  check: (_, { databases }) => {
    if (!databases || (databases.restoreFrom ?? 0) < databases.generation) return [];
    const message = "must be lower than generation, because a restored database needs an empty folder";
    return [{ path: "databases.restoreFrom", value: databases.restoreFrom, message }];
  },
  machine: () => [
    {
      nodes: "controlplane",
      reason: "talos-backup reads snapshots of etcd from the Talos API",
      patch: {
        machine: {
          features: {
            kubernetesTalosAPIAccess: { enabled: true, allowedRoles: [role], allowedKubernetesNamespaces: [name] },
          },
        },
      },
    },
  ],
  objects: (facts, settings) => [
    // Talos creates a Secret of the same name with a talosconfig.
    { apiVersion: "talos.dev/v1alpha1", kind: "ServiceAccount", metadata, spec: { roles: [role] } },
    cronJob(facts, settings),
  ],
  // Talos registers the kind when the machine configuration allows the access.
  definitions: { "talos.dev/v1alpha1": { namespaced: ["ServiceAccount"] } },
  secrets: (_, settings) => [storeSecret(settings, name)],
  valuesOfOthers: (_, settings) => ({ "kube-prometheus-stack": { additionalPrometheusRulesMap: alertOf(settings) } }),
  workloads: () => [],
});

/** talos-backup deletes nothing. rclone only runs after it has succeeded, so the newest snapshot always remains. */
function cronJob({ name: cluster }: ClusterFacts, settings: BackupSettings): KubernetesObject {
  const { endpoint, region, bucket, publicKey, everyHours, keepDays, keepAtLeast } = settings;
  const prefix = snapshotPrefix(cluster);
  const snapshot = {
    name: "snapshot",
    // A build of the main branch. The last release sends checksums that several S3 services refuse.
    image: "ghcr.io/siderolabs/talos-backup:v0.1.0-beta.3-10-gb9fd478",
    command: ["/talos-backup"],
    workingDir: "/tmp",
    ...container({
      CUSTOM_S3_ENDPOINT: endpoint.replace(/\/$/, ""),
      AWS_REGION: region,
      BUCKET: bucket,
      S3_PREFIX: prefix,
      CLUSTER_NAME: cluster,
      AGE_X25519_PUBLIC_KEY: publicKey,
      USE_PATH_STYLE: "true",
      HOME: "/tmp",
    }),
    volumeMounts: [
      { name: "tmp", mountPath: "/tmp" },
      { name: "talos", mountPath: "/var/run/secrets/talos.dev" },
    ],
  };
  const retention = {
    name: "retention",
    image: rcloneImage,
    command: thenExpire(new URL("./keep-earlier.sh", import.meta.url)),
    workingDir: "/tmp",
    ...container({
      ...rcloneVariables(settings, prefix),
      PATTERN: "/*.snap.age",
      KEEP_DAYS: String(keepDays),
      KEEP_AT_LEAST: String(keepAtLeast),
      TOKEN_FILE: "/account/token",
    }),
    volumeMounts: [
      { name: "tmp", mountPath: "/tmp" },
      { name: "account", mountPath: "/account" },
    ],
  };
  const pod = {
    restartPolicy: "Never",
    automountServiceAccountToken: false,
    securityContext: {
      runAsNonRoot: true,
      runAsUser: 1000,
      runAsGroup: 1000,
      seccompProfile: { type: "RuntimeDefault" },
    },
    tolerations: [{ key: "node-role.kubernetes.io/control-plane", operator: "Exists", effect: "NoSchedule" }],
    initContainers: [snapshot],
    containers: [retention],
    volumes: [
      { name: "tmp", emptyDir: {} },
      { name: "talos", secret: { secretName: name } },
      // Kubernetes does not accept a token with this audience.
      { name: "account", projected: { sources: [{ serviceAccountToken: { path: "token", audience: name } }] } },
    ],
  };
  return {
    apiVersion: "batch/v1",
    kind: "CronJob",
    metadata,
    spec: {
      schedule: everyHours === 24 ? "7 0 * * *" : `7 */${everyHours} * * *`,
      timeZone: "Etc/UTC",
      concurrencyPolicy: "Forbid",
      jobTemplate: { spec: { backoffLimit: 2, activeDeadlineSeconds: 3000, template: { spec: pod } } },
    },
  };
}

function container(env: Record<string, string>) {
  return {
    env: Object.entries(env).map(([name, value]) => ({ name, value })),
    envFrom: [{ secretRef: { name: storeSecretName } }],
    // `orrery backup` reports this message.
    terminationMessagePolicy: "FallbackToLogsOnError",
    resources: { requests: { cpu: "50m", memory: "64Mi" }, limits: { memory: "512Mi" } },
    securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: ["ALL"] } },
  };
}

/** The creation time stands in for a job that has never succeeded. */
function alertOf(settings: BackupSettings): Values {
  const hours = maxAgeHours(settings);
  const time = (metric: string) => `max by (cluster) (${metric}{namespace="${name}", cronjob="${name}"})`;
  const rule = {
    alert: "EtcdBackupMissing",
    expr: `time() - (${time("kube_cronjob_status_last_successful_time")} or ${time("kube_cronjob_created")}) > ${hours * 3600}`,
    labels: { severity: "critical" },
    annotations: { summary: `No backup of etcd has succeeded for ${hours} hours. Check the jobs in ${name}.` },
  };
  return { [name]: { groups: [{ name, rules: [rule] }] } };
}
