/**
 * Lists the settings of a stack file that weaken or disable a guard (a safety check of `up`), so that a preview can
 * show them. Pure functions.
 */
import type { ClusterConfig } from "./cluster.ts";
import { valueAt } from "./schema-tree.ts";
import { hasOwnNodes, type SharedConfig } from "./shared.ts";

export interface Override {
  /** Path in the stack file: `rollout.requireReady`. */
  setting: string;
  /** Each entry of a list is a separate override. */
  value: string;
  /** The harm that the setting makes possible, as the end of the sentence "`<setting>` allows ...". */
  allows: string;
  /** Whether it was added since the last `up`. @default unknown, because the state has no stored settings */
  isNew?: boolean;
}

type Setting = Pick<Override, "setting" | "value">;

/** The settings that an `up` stores, so that the next preview finds those that have changed. */
export interface GuardSettings {
  overrides: Setting[];
  optionalGuards: Setting[];
  /**
   * Keys of `acceptRisks` that allow a single change, and stay valid after this `up`, because that change only happens
   * with a later push to Git. @default none
   */
  pendingRisks?: string[];
}

type StackConfig = ClusterConfig | SharedConfig;

interface Rule {
  /** `*` matches each key or index. */
  paths: string[];
  allows: string;
  /** Returns whether a value counts. @default any value except false */
  applies?: (value: unknown, config: StackConfig, shared?: SharedConfig) => boolean;
}

const isFalse = (value: unknown): boolean => value === false;
const ofAddons = (path: string): string[] =>
  ["addons", "downstream.addons", "downstream.clusters.*.addons"].map((addons) => `${addons}.*.${path}`);
const ofRollouts = (key: string): string[] => [`rollout.${key}`, `downstream.clusters.*.rollout.${key}`];

const overrides: Rule[] = [
  { paths: ["allowDataLoss"], allows: "its permanent deletion, with its data" },
  { paths: ["acceptRisks.*"], allows: "an `up` despite this known risk" },
  {
    paths: ofAddons("settings.login.readerGroup"),
    applies: (group) => group === "*",
    allows: "every account at the issuer to read everything",
  },
  { paths: ["adopt"], allows: "a takeover of objects that another tool has installed" },
  { paths: ["allowNetworkPluginChange"], allows: "a change of the network plugin, which interrupts all pods" },
  {
    paths: ["backup", "downstream.clusters.*.backup"],
    applies: (value, _, shared) => value === false && shared?.backup !== undefined,
    allows: "a cluster without backups in the site's bucket",
  },
  {
    paths: ["backup.changingVolumes", "downstream.clusters.*.backup.changingVolumes"],
    allows: "a latest backup without the files of the one before it",
  },
  { paths: ["backup.startEmpty"], allows: "a start without the data from its backup" },
  { paths: ofRollouts("requireReady"), applies: isFalse, allows: "changes to a node while others are not ready" },
  { paths: ofRollouts("storageChecks"), applies: isFalse, allows: "reboots while Ceph or Longhorn lacks copies" },
  { paths: ofRollouts("overrideBudgets"), allows: "the deletion of pods despite their disruption budget" },
  { paths: ofRollouts("trustedVolumeDrivers"), allows: "the removal of a node without a check of these volumes" },
  { paths: ["overrides.*.offline", "metal.*.offline"], allows: "changes to the other nodes while this one is down" },
  { paths: ofAddons("chart.allowFrom"), allows: "the chart to skip a minor version or go back" },
  { paths: ofAddons("chart.allowBreaking"), allows: "a chart version that is known to break the add-on" },
  {
    paths: ["backup", ...ofAddons("settings")].map((at) => `${at}.allowRetiredKeys`),
    allows: "backups for a public key that was removed",
  },
  {
    paths: ["downstream.proxmox.allowMixedImageStorage"],
    allows: "Cluster API's token to read and delete everything on the image storage",
  },
  {
    paths: ["downstream.firewall"],
    applies: (value, _, shared) => value === false && shared?.firewall.enabled !== false,
    allows: "downstream machines without a firewall",
  },
  {
    paths: ["downstream.proxmox.pool", "downstream.proxmox.templatePool"],
    applies: (pool, _, shared) => hasOwnNodes(pool as string | false, shared),
    allows: "Cluster API's token to reach the VMs of your own nodes",
  },
  { paths: ["downstream.clusters.*.allowSharedDisks"], allows: "that cluster to reach the disks of other clusters" },
  {
    paths: ["downstream.clusters.*.sharedSecrets"],
    allows: "that cluster to read this secret of all downstream clusters",
  },
  {
    paths: ["downstream.clusters.*.backup.accessKeyId"],
    applies: (id, config, shared) =>
      id === shared?.backup?.accessKeyId ||
      id === valueAt(config, ["addons", "talos-backup", "settings", "accessKeyId"]),
    allows: "that cluster to read and delete the backups of other clusters",
  },
  { paths: ofAddons("settings.trusted"), allows: "its pods to reach every other pod" },
  {
    paths: [...ofAddons("settings.allowAllNodes"), ...ofAddons("settings.allowControlPlanes")],
    allows: "outside requests that these nodes forward to pass default deny",
  },
  { paths: ofAddons("settings.privilegedTenants"), allows: "that tenant to take over the cluster" },
  { paths: ["releases.*.allowNewerTalos"], allows: "a version of Talos that Orrery does not support yet" },
  {
    paths: ["proxmox", "proxmox.hosts.*", "downstream.proxmox", ...ofAddons("settings")].map((at) => `${at}.insecure`),
    allows: "connections without a check of the certificate",
  },
];

/** Opt-in guards, with what removing each one allows. The removal counts as an override until it is deployed. */
const optionalGuards: Rule[] = [
  { paths: ["protect"], allows: "a destroy of the cluster" },
  { paths: ["after"], allows: "a release that the other cluster has not run" },
  { paths: ofRollouts("healthChecks"), allows: "reboots without this check" },
];

/** Paths of all settings that a preview can list. docs/reference/guards.md#override-a-guard must describe each. */
export const overridePaths: readonly string[] = [...overrides, ...optionalGuards].flatMap(({ paths }) => paths);

/** Returns a stack file's overrides, and the opt-in guards that it has dropped. @param stored from the last `up` */
export function overridesIn(config: StackConfig, stored?: GuardSettings, shared?: SharedConfig): Override[] {
  const lacks = (list: Setting[], { setting, value }: Setting): boolean =>
    !list.some((other) => other.setting === setting && other.value === value);
  const set = matches(overrides, config, shared);
  if (!stored) return set;
  const enabled = matches(optionalGuards, config);
  const removed = optionalGuards.flatMap(({ paths, allows }) =>
    stored.optionalGuards
      .filter(
        (guard) =>
          paths.includes(guard.setting.replace(/(?<=^downstream\.clusters\.)[^.]+/, "*")) && lacks(enabled, guard),
      )
      .map(({ setting, value }) => ({ setting, value: `no longer ${value}`, allows, isNew: true })),
  );
  return [...removed, ...set.map((override) => ({ ...override, isNew: lacks(stored.overrides, override) }))];
}

export function guardSettingsOf(config: StackConfig, shared?: SharedConfig): GuardSettings {
  const settingsOf = (rules: Rule[]): Setting[] =>
    matches(rules, config, shared).map(({ setting, value }) => ({ setting, value }));
  return { overrides: settingsOf(overrides), optionalGuards: settingsOf(optionalGuards) };
}

/**
 * Formats one line for each override. Accepted risks that are already deployed are omitted, because they are permanent.
 */
export function describeOverrides(list: readonly Override[] = []): string[] {
  return list
    .filter(({ setting, isNew }) => isNew !== false || !setting.startsWith("acceptRisks."))
    .map(({ setting, value, allows, isNew }) => `\`${setting}: ${value}\`${isNew ? " (new)" : ""} allows ${allows}`);
}

function matches(rules: Rule[], config: StackConfig, shared?: SharedConfig): Override[] {
  return rules.flatMap(({ paths, allows, applies = (value) => value !== false }) =>
    paths
      .flatMap((path) => valuesAt(config, path.split(".")))
      .filter(([, value]) => applies(value, config, shared))
      .map(([setting, value]) => ({
        setting,
        value: typeof value === "string" ? value : JSON.stringify(value),
        allows,
      })),
  );
}

function valuesAt(value: unknown, [wanted, ...rest]: string[], path = ""): [setting: string, value: unknown][] {
  if (wanted === undefined) return [value ?? []].flat().map((entry) => [path.slice(1), entry]);
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value)
    .filter(([key]) => wanted === "*" || key === wanted)
    .flatMap(([key, inner]) => valuesAt(inner, rest, Array.isArray(value) ? `${path}[${key}]` : `${path}.${key}`));
}
