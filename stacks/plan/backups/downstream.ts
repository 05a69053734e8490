/** Plans the backups of a downstream cluster, which use the bucket of its management cluster. */
import type { AddonPlan } from "../../../catalogue/addon.ts";
import { backupAddon } from "../../../catalogue/addons/talos-backup/backup-store.ts";
import {
  type ClusterConfig,
  type DownstreamClusterConfig,
  type Problem,
  pathOf,
  problemIf,
  type SharedConfig,
} from "../../../config/index.ts";
import type { DataBackups } from "../../../operations/backup/data/record.ts";
import { planBackups } from "./backups.ts";
import { entryOf } from "./settings.ts";

type DownstreamBackup = Exclude<DownstreamClusterConfig["backup"], false | undefined>;

export interface BackupSite {
  /** Of the management cluster. */
  config: ClusterConfig;
  shared: SharedConfig;
  /** Those of the management cluster. @default it has none */
  backups?: DataBackups;
}

/**
 * Plans the backups of a downstream cluster. Data only gets backups with the cluster's own setting, because its
 * namespaces then receive a key of the bucket. Paths of problems are relative to the cluster.
 */
export function planDownstreamBackups(
  name: string,
  config: ClusterConfig,
  addons: AddonPlan[],
  { config: management, shared, backups }: BackupSite,
): ReturnType<typeof planBackups> {
  if (!backups || config.backup === false) return { addons, problems: bucketProblems(config) };
  const { barmanPlugin: _, ...common } = backups;
  if (!config.backup) return { addons, backups: { ...common, items: [] }, problems: [] };
  const withBucket = { ...config, addons: { ...config.addons, [backupAddon]: entryOf(management) } };
  const planned = planBackups(name, withBucket, shared, addons);
  // The add-ons of a new cluster can start before a restore. Certificates of a new authority would outlive its replacement.
  const isListed = config.backup.secrets?.includes("cert-manager/cluster-ca");
  const items = planned.backups?.items.filter(({ addon }) => addon !== "cert-manager" || isListed) ?? [];
  const { accessKeyId } = config.backup as DownstreamBackup;
  return { ...planned, backups: planned.backups && { ...planned.backups, items, ...(accessKeyId && { accessKeyId }) } };
}

/** Warns if the data backups of a downstream cluster do not use the access key of its add-on talos-backup. */
export function ignoredKeyWarnings(name: string, config: ClusterConfig, backups: DataBackups | undefined): string[] {
  const { accessKeyId } = entryOf(config).settings ?? {};
  if (!accessKeyId || !backups?.items.length || backups.accessKeyId) return [];
  return [
    `cluster ${name}: the backups of its data use the access key of the management cluster, not ${accessKeyId} of its add-on ${backupAddon}; set ${pathOf(["downstream", "clusters", name])}.backup.accessKeyId: docs/backups.md#an-access-key-for-one-cluster`,
  ];
}

function bucketProblems({ backup }: ClusterConfig): Problem[] {
  return problemIf(Boolean(backup), {
    path: "backup",
    message: "needs the bucket of the management cluster, which has no backups of data",
    hint: `set backup in orrery:shared; in the management cluster, remove backup: false, and do not disable ${backupAddon} or give it existingSecrets`,
  });
}
