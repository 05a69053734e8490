/** Lists the volumes, databases and other data of a cluster that get backups. */

import type { AddonPlan, KubernetesObject } from "../../../addons/addon.ts";
import { backupAddon } from "../../../addons/backup-store.ts";
import { type ClusterConfig, type Problem, problemIf, type SharedConfig, unknownName } from "../../../config/index.ts";
import { toEnable } from "../../../config/problems.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import { type DataBackups, itemId } from "../operations/data/record.ts";
import type { BackupItem } from "../operations/data/types.ts";
import { operatorCapabilities } from "./restore-order.ts";
import { bucketOf, entryOf } from "./settings.ts";

/** Lists the volumes, databases and Secrets that get backups. @param config with the add-ons that backups need */
export function planItems(
  config: ClusterConfig,
  shared: SharedConfig,
  addons: readonly AddonPlan[],
): { backups?: DataBackups; problems: Problem[] } {
  if (config.backup === false || !(shared.backup || config.backup)) return { problems: [] };
  const bucket = entryOf(config).existingSecrets ? undefined : bucketOf(config);
  if (!bucket) return { problems: config.backup ? [bucketProblem(config)] : [] };

  const { volumes = [], databases = [], secrets = [], startEmpty = [], dataEveryHours } = config.backup ?? {};
  const { changingVolumes = [] } = config.backup ?? {};
  const all = [
    ...listed("volume", volumes).map(
      (item): BackupItem => (changingVolumes.includes(placeOf(item)) ? { ...item, isChanging: true } : item),
    ),
    ...listed("database", databases),
    ...listed("secret", secrets),
    ...addons.flatMap(itemsOf),
    ...addons.flatMap((addon) => authorityOf(addon, secrets)),
  ];
  const unique = [...new Map(all.map((item) => [itemId(item), item])).values()];
  // The order of the add-ons changes with their delivery.
  unique.sort((a, b) => (itemId(a) < itemId(b) ? -1 : 1));
  const named = unique.filter((item) => startEmpty.includes(placeOf(item)));
  // A token is only valid for the database that has issued it.
  const isEmptied = (item: BackupItem): boolean =>
    named.some((other) => other === item || (item.kind === "secret" && item.addon && other.addon === item.addon));
  const items = unique.map((item): BackupItem => (isEmptied(item) ? { ...item, startEmpty: true } : item));

  const provided = [...config.provided, ...addons.flatMap(({ provides }) => provides)];
  const missing = (path: string, names: string[], capability: string, addon: string): Problem[] =>
    problemIf(names.length > 0 && !provided.includes(capability), {
      path: `backup.${path}`,
      message: `needs the add-on ${addon}`,
      hint: `enable addons.${addon}, or add ${capability} to provided if another tool installs it`,
      edits: [toEnable(addon)],
    });
  const hours = dataEveryHours ?? shared.backup?.dataEveryHours ?? 24;
  const schedule = hours === 24 ? "37 1 * * *" : `37 */${hours} * * *`;
  const { keepDays, keepAtLeast } = bucket;
  return {
    backups: { items, schedule, keepDays, keepAtLeast, maxAgeHours: 2 * hours + 1 },
    problems: [
      ...missing("volumes", volumes, operatorCapabilities.volume, "volsync"),
      ...missing("databases", databases, operatorCapabilities.database, "cloudnative-pg"),
      ...changingVolumes.flatMap((name, index) =>
        unknownName(`backup.changingVolumes[${index}]`, name, "entry of backup.volumes", volumes),
      ),
      ...startEmpty.flatMap((name, index) =>
        unknownName(`backup.startEmpty[${index}]`, name, "volume or database with backups", items.map(placeOf)),
      ),
    ],
  };
}

function bucketProblem(config: ClusterConfig): Problem {
  const path = "backup";
  if (entryOf(config).existingSecrets) {
    const message = "needs the secret of the bucket in orrery:backupSecretKey";
    return { path, message, hint: `remove addons.${backupAddon}.existingSecrets` };
  }
  return config.addons[backupAddon] === false
    ? { path, message: `needs the add-on ${backupAddon}`, hint: `remove addons.${backupAddon}` }
    : { path, message: "needs a bucket", hint: "set backup in orrery:shared" };
}

function listed(kind: BackupItem["kind"], places: readonly string[]): BackupItem[] {
  return places.map((place) => {
    const [namespace = "", name = ""] = place.split("/");
    return { kind, namespace, name };
  });
}

function itemsOf({ name: addon, namespace: { name: namespace }, objectsBefore, objects }: AddonPlan): BackupItem[] {
  const items = [...objectsBefore, ...objects].filter(isDatabaseWithoutBackup).map(
    ({ metadata }): BackupItem => ({
      kind: "database",
      namespace: metadata.namespace ?? namespace,
      name: metadata.name,
      addon,
    }),
  );
  if (addon === "openbao") items.push({ kind: "openbao", namespace, name: addon, addon });
  // Zitadel only creates these credentials when its database is empty.
  const secrets = addon === "zitadel" ? ["login-client", "iam-admin", "iam-admin-pat"] : [];
  return [...items, ...secrets.map((name): BackupItem => ({ kind: "secret", namespace, name, addon }))];
}

/** Clients outside the cluster trust this authority. @param listed places in `backup.secrets` */
function authorityOf({ name: addon, namespace, provides }: AddonPlan, listed: readonly string[]): BackupItem[] {
  if (addon !== "cert-manager" || !provides.includes("cluster-issuer:cluster-ca")) return [];
  const item: BackupItem = { kind: "secret", namespace: namespace.name, name: "cluster-ca", addon };
  return [listed.includes(placeOf(item)) ? item : { ...item, isOptional: true }];
}

function isDatabaseWithoutBackup({ apiVersion, kind, spec }: KubernetesObject): boolean {
  return apiVersion === "postgresql.cnpg.io/v1" && kind === "Cluster" && !valueAt(spec, ["backup"]);
}

function placeOf({ namespace, name }: BackupItem): string {
  return `${namespace}/${name}`;
}
