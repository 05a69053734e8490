/**
 * Scheduled snapshots of a downstream cluster's etcd. The job runs in the management cluster, so it changes no machine
 * configuration, and the key of the bucket reaches neither the cluster nor its namespace.
 * Source: github.com/siderolabs/talos-backup: cmd/talos-backup/main.go (it uses any talosconfig);
 * github.com/siderolabs/cluster-api-bootstrap-provider-talos, v0.6.12: controllers/secrets.go (the endpoints of the Secret
 * `<name>-talosconfig` follow the control planes).
 */

import { backupAddon } from "../../../../addons/backup-store.ts";
import { shellScript } from "../../../../addons/shell-script.ts";
import { imageOf } from "../../../../model/defaults/images.ts";
import type { ClusterFacts, KubernetesObject } from "../../../../model/facts.ts";
import { snapshotJob } from "../../../backups/addons/talos-backup/snapshot-job.ts";
import { downstreamJob } from "../../../backups/operations/scheduled-job.ts";
import { type BackupSettings, downstreamPrefix, snapshotPrefix } from "../../../backups/plan/store-settings.ts";
import { grant, serviceAccount } from "./objects.ts";

export function snapshotObjects(
  cluster: string,
  management: ClusterFacts,
  settings: BackupSettings,
): KubernetesObject[] {
  const name = downstreamJob(cluster);
  const rule = { apiGroups: [""], resources: ["secrets"], resourceNames: [`${cluster}-talosconfig`], verbs: ["get"] };
  const command = ["sh", "-c", shellScript(new URL("talosconfig.sh", import.meta.url)), "talosconfig", cluster];
  const prefix = downstreamPrefix(snapshotPrefix(management.name), cluster);
  return [
    serviceAccount(name, backupAddon),
    ...grant({ name, namespace: cluster }, { name, namespace: backupAddon }, [rule]),
    snapshotJob(
      { name, cluster, prefix, fetch: { image: imageOf("kubectl", management), command } },
      settings,
      management,
    ),
  ];
}
