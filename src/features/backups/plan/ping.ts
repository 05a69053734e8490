/** Plans the job of `backup.ping`, which watches the backups of a cluster and of its downstream clusters. */
import type { AddonPlan } from "../../../addons/addon.ts";
import { backupAddon } from "../../../addons/backup-store.ts";
import { withContent } from "../../../addons/plan/addon-content.ts";
import type { ClusterConfig } from "../../../config/index.ts";
import type { DefaultsFacts } from "../../../model/defaults/defaults.ts";
import { type WatchedDatabase, withArchivingCheck } from "../addons/talos-backup/archiving-check.ts";
import { type ExpectedBackup, pingJob } from "../addons/talos-backup/ping-job.ts";
import { rootOf } from "../operations/data/folders.ts";
import { type DataBackups, dataOwner } from "../operations/data/record.ts";
import { bucketOf } from "./settings.ts";
import { downstreamPrefix, maxAgeHours, snapshotPrefix } from "./store-settings.ts";

interface Cluster {
  name: string;
  backups?: DataBackups;
}

/** Files that prove a successful backup. Barman's `backup.info` does not, because a failed backup has one too. */
const patterns = { volume: "/*/snapshots/*", database: "/*/base/*/data.tar*", openbao: "/*/*.snap" };

export function withPing(
  addons: AddonPlan[],
  config: ClusterConfig,
  own: Cluster & DefaultsFacts,
  downstream: readonly Cluster[] = [],
): AddonPlan[] {
  const bucket = bucketOf(config);
  if (!bucket?.ping) return addons;
  const prefix = snapshotPrefix(own.name);
  const ofEtcd = (folder: string): ExpectedBackup => ({
    folder,
    pattern: "/*.snap.age",
    maxAgeHours: maxAgeHours(bucket),
  });
  const expected = [
    ofEtcd(prefix),
    ...ofData(own.name, own.backups),
    ...downstream.flatMap(({ name, backups }) =>
      backups ? [ofEtcd(downstreamPrefix(prefix, name)), ...ofData(dataOwner(own.name, name), backups)] : [],
    ),
  ];
  const databases = [
    ...databasesOf(own.backups),
    ...downstream.flatMap(({ name, backups }) => databasesOf(backups, name)),
  ];
  const job = withArchivingCheck(pingJob(expected, bucket, own), databases, own);
  return withContent(addons, backupAddon, ({ objects }) => ({ objects: [...objects, ...job] }));
}

function databasesOf(backups: DataBackups | undefined, cluster?: string): WatchedDatabase[] {
  return (backups?.items ?? []).flatMap(({ kind, namespace, name }) =>
    kind === "database" ? { namespace, name, cluster } : [],
  );
}

/** Returns the data backups whose age is checked. Backups of Secrets are omitted, because they have no schedule. */
function ofData(cluster: string, backups: DataBackups | undefined): ExpectedBackup[] {
  if (!backups) return [];
  return backups.items.flatMap((item) =>
    item.kind === "secret"
      ? []
      : { folder: rootOf(item, { cluster }), pattern: patterns[item.kind], maxAgeHours: backups.maxAgeHours },
  );
}
