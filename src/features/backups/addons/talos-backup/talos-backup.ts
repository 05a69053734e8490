import { defineAddon } from "../../../../addons/addon.ts";
import { exampleKey, backupAddon as name } from "../../../../addons/backup-store.ts";
import { backupSettings, snapshotPrefix, storeSecret } from "../../plan/store-settings.ts";
import { pingSecret } from "./ping-job.ts";
import { missingRule, snapshotJob } from "./snapshot-job.ts";

const metadata = { name, namespace: name };
const role = "os:etcd:backup";

export default defineAddon({
  description: "scheduled, encrypted etcd snapshots in an S3 bucket, with retention and an alert",
  tested: "pods",
  sources: [
    "https://github.com/siderolabs/talos-backup, 0b3984d: cronjob.sample.yaml, pkg/config/service.go, pkg/s3/s3.go",
    "https://rclone.org/commands/rclone_delete/ and https://rclone.org/s3/",
  ],
  namespace: { name, podSecurity: "restricted" },
  namespaceReason: "the machine configuration only allows this namespace to take snapshots",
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
    snapshotJob({ name, cluster: facts.name, prefix: snapshotPrefix(facts.name) }, settings, facts),
  ],
  // Talos registers the kind when the machine configuration allows the access.
  definitions: { "talos.dev/v1alpha1": { namespaced: ["ServiceAccount"] } },
  secrets: (_, settings) => [storeSecret(settings, name), ...(settings.ping ? [pingSecret] : [])],
  valuesOfOthers: (_, settings) => ({
    "kube-prometheus-stack": {
      additionalPrometheusRulesMap: { [name]: { groups: [{ name, rules: [missingRule(name, settings)] }] } },
    },
  }),
  workloads: () => [],
});
