/**
 * Decides whether databases are backed up by the Barman Cloud plugin, or by the Barman that is built into CloudNativePG.
 * Source: github.com/cloudnative-pg/cloudnative-pg, v1.30.0: internal/controller/cluster_upgrade.go (earlier operators
 * can get stuck in the switchover that gives a running database the plugin), internal/webhook/v1/cluster_webhook.go.
 */
import type { AddonPlan } from "../../../addons/addon.ts";
import { backupAddon } from "../../../addons/backup-store.ts";
import { minorNumber } from "../../../config/compatibility.ts";
import { type ClusterConfig, type Problem, problemIf } from "../../../config/index.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import type { DataBackups } from "../operations/data/record.ts";
import { pluginCapability } from "./restore-order.ts";
import type { BackupSettings } from "./store-settings.ts";

interface Planned {
  addons: AddonPlan[];
  problems: Problem[];
}

type Version = Pick<AddonPlan, "name" | "version">;

const operatorAddon = "cloudnative-pg";
export const pluginAddon = "cloudnative-pg-barman";

/** Minor version of the chart 0.29, which has the operator 1.30. */
const firstOperator = 29;

/**
 * Plans the add-ons, and adds the plugin for backups of databases. It is left out if it would cause a problem, such as a
 * missing cert-manager, or if the stack file shows another installation.
 */
export function planWithBarman<Result extends Planned>(
  config: ClusterConfig,
  plan: (config: ClusterConfig) => Result,
  backupsOf: (addons: AddonPlan[]) => DataBackups | undefined,
): Result {
  const first = plan(config);
  const [operator, plugin] = [named(first.addons, operatorAddon), named(first.addons, pluginAddon)];
  if (!operator || first.problems.length > 0) return first;
  const { name: namespace } = operator.namespace;
  if (plugin) {
    const problems = problemIf(plugin.namespace.name !== namespace, {
      path: `addons.${pluginAddon}.namespace`,
      value: plugin.namespace.name,
      message: `must be that of ${operatorAddon}, which finds no plugin elsewhere`,
      allowed: namespace,
    });
    return { ...first, problems };
  }
  const backups = backupsOf(first.addons);
  const isWanted = hasDatabases(backups) && !isEarly(operator) && !(pluginAddon in config.addons);
  if (!isWanted || config.provided.includes(pluginCapability) || first.addons.some(showsPlugin)) return first;
  const keepNamespace = operator.keepNamespace && { keepNamespace: true };
  // Another tool can have installed cert-manager unnoticed, so it is only added if nothing else can work.
  const hasIssuer = named(first.addons, "cert-manager") || config.provided.includes("crd:cert-manager.io");
  const needsIssuer = !hasIssuer && first.addons.some((addon) => lacksBarman(addon, backups));
  // Pulumi cannot wait for an add-on that only Git manages.
  for (const { delivery } of [operator, ...first.addons.filter(({ name }) => name === "cert-manager")]) {
    const entry = { namespace, delivery, ...keepNamespace };
    const issuer = needsIssuer && { "cert-manager": { delivery, settings: { gatewayApi: false, clusterCa: false } } };
    const second = plan({ ...config, addons: { ...issuer, ...config.addons, [pluginAddon]: entry } });
    if (second.problems.length === 0) return second;
  }
  return first;
}

/** Returns whether the databases with backups use the plugin. */
export function usesPlugin(config: ClusterConfig, addons: readonly AddonPlan[], backups: DataBackups): boolean {
  const provided = [...config.provided, ...addons.flatMap(({ provides }) => provides)];
  return hasDatabases(backups) && provided.includes(pluginCapability) && !isEarly(named(addons, operatorAddon));
}

/** Returns the add-ons that {@link planWithBarman} has added. */
export function addedForBarman(config: ClusterConfig, addons: readonly AddonPlan[]): string[] {
  const added = [pluginAddon, "cert-manager"].filter((name) => named(addons, name) && !(name in config.addons));
  return added.includes(pluginAddon) ? added : [];
}

/** Returns whether the outputs of a stack show databases with the built-in Barman, although they could have had the plugin. */
export function hasKeptBuiltIn({ addons = [], backups }: { addons?: Version[]; backups?: DataBackups }): boolean {
  const canHavePlugin = named(addons, "cert-manager") !== undefined && !isEarly(named(addons, operatorAddon));
  return canHavePlugin && hasDatabases(backups) && !backups?.barmanPlugin;
}

/** Warns about databases that depend on the built-in Barman, once the operator allows them to move. */
export function withBarmanWarning(
  addons: AddonPlan[],
  backups: DataBackups | undefined,
  bucket: BackupSettings | undefined,
): AddonPlan[] {
  const operator = named(addons, operatorAddon);
  const isBuiltIn = bucket?.databases || (hasDatabases(backups) && !backups?.barmanPlugin);
  if (!isBuiltIn || isEarly(operator)) return addons;
  const hint = bucket?.databases
    ? `use the setting backup instead of the setting databases of ${backupAddon}`
    : `enable the add-ons cert-manager and ${pluginAddon}, or add ${pluginCapability} to provided if you install the plugin`;
  const warning = `backups of databases use the built-in Barman, which CloudNativePG 1.32 removes; ${hint}`;
  const owner = operator ?? named(addons, backupAddon);
  return addons.map((addon) =>
    addon === owner ? { ...addon, warnings: [...(addon.warnings ?? []), warning], usesBuiltInBarman: true } : addon,
  );
}

function hasDatabases(backups: DataBackups | undefined): boolean {
  return backups?.items.some(({ kind }) => kind === "database") ?? false;
}

/** Returns whether an add-on has a database with backups whose image is of a type without Barman. */
function lacksBarman({ objects, objectsBefore }: AddonPlan, backups: DataBackups | undefined): boolean {
  return [...objectsBefore, ...objects].some(
    ({ metadata, spec }) =>
      /-(standard|minimal)-/.test(String(valueAt(spec, ["imageName"]))) &&
      backups?.items.some(({ name, namespace }) => name === metadata.name && namespace === metadata.namespace),
  );
}

function isEarly(operator: Version | undefined): boolean {
  return operator?.version.startsWith("0.") === true && minorNumber(operator.version) < firstOperator;
}

/** Returns whether an add-on installs the plugin, or relies on an installation. */
function showsPlugin({ chart, provides, values, objects }: AddonPlan): boolean {
  const content = JSON.stringify([chart?.name, provides, values, objects]);
  return /plugin-barman-cloud|barmancloud\.cnpg\.io|barman-cloud\.cloudnative-pg\.io/.test(content);
}

function named<T extends Version>(addons: readonly T[], name: string): T | undefined {
  return addons.find((addon) => addon.name === name);
}
