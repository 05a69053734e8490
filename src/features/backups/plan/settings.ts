/** Turns the site's setting `backup` into settings of a cluster's add-ons. */

import { backupAddon } from "../../../addons/backup-store.ts";
import { isChosen } from "../../../addons/plan/addon-selection.ts";
import { catalogue } from "../../../catalogue/index.ts";
import type { ClusterConfig, SharedConfig } from "../../../config/index.ts";
import { operatorCapabilities } from "./restore-order.ts";
import { type BackupSettings, backupSettings } from "./store-settings.ts";

type Addons = ClusterConfig["addons"];

/** Adds the add-ons that backups need. Entries of the stack file take precedence. */
export function withBackupAddons(config: ClusterConfig, { backup: site }: Pick<SharedConfig, "backup">): ClusterConfig {
  if (config.backup === false || !(site || config.backup)) return config;
  const addons: Addons = { ...(config.backup?.volumes?.length ? volumeAddons(config) : {}), ...config.addons };
  const own = entryOf(config);
  // Settings with an endpoint describe another bucket completely, with the defaults of the add-on.
  if (site && addons[backupAddon] !== false && own.settings?.endpoint === undefined) {
    const { dataEveryHours: _, ...settings } = site;
    addons[backupAddon] = { ...own, settings: { ...settings, ...own.settings } };
  }
  return { ...config, addons };
}

function volumeAddons(config: ClusterConfig): Addons {
  const hasFork = catalogue().some((addon) => addon.name === "volsync-kopia" && isChosen(addon, config));
  if (hasFork || config.provided.includes(operatorCapabilities.volume)) return {};
  const hasSnapshots = config.provided.includes("crd:snapshot.storage.k8s.io");
  return { volsync: true, ...(hasSnapshots ? {} : { "snapshot-controller": true }) };
}

export function entryOf({ addons }: ClusterConfig): Exclude<Addons[string], boolean> {
  const entry = addons[backupAddon];
  return typeof entry === "object" ? entry : {};
}

/** Returns the settings of a planned cluster's bucket; undefined if it has none, or invalid ones. */
export function bucketOf(config: ClusterConfig): BackupSettings | undefined {
  return backupSettings.safeParse(entryOf(config).settings).data;
}

/** Returns whether a planned cluster has the server and the access key of the site, so that the site's secret is valid. */
export function usesSiteBucket(config: ClusterConfig, { backup: site }: SharedConfig): boolean {
  const { endpoint, accessKeyId } = entryOf(config).settings ?? {};
  return site !== undefined && endpoint === site.endpoint && accessKeyId === site.accessKeyId;
}
