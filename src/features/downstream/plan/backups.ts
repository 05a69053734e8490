/** Plans the backups of a downstream cluster, which use the bucket of its management cluster. */
import type { AddonPlan } from "../../../addons/addon.ts";
import { backupAddon } from "../../../addons/backup-store.ts";
import {
  type ClusterConfig,
  type DownstreamClusterConfig,
  type Problem,
  problemIf,
  type SharedConfig,
} from "../../../config/index.ts";
import type { DataBackups } from "../../backups/operations/data/record.ts";
import { planBackups } from "../../backups/plan/backups.ts";
import { entryOf } from "../../backups/plan/settings.ts";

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
  const own = accessKeyId && accessKeyId !== entryOf(management).settings?.accessKeyId ? { accessKeyId } : {};
  return { ...planned, backups: planned.backups && { ...planned.backups, items, ...own } };
}

function bucketProblems({ backup }: ClusterConfig): Problem[] {
  return problemIf(Boolean(backup), {
    path: "backup",
    message: "needs the bucket of the management cluster, which has no backups of data",
    hint: `set backup in orrery:shared; in the management cluster, remove backup: false, and do not disable ${backupAddon} or give it existingSecrets`,
  });
}
