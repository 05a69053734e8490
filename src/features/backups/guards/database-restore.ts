/** Effects of the setting `databases` of talos-backup on a database. CloudNativePG only reads `restoreFrom` for a new one. */

import { backupAddon } from "../../../addons/backup-store.ts";
import { cli, orrery } from "../../../config/command-name.ts";
import { hintedStack } from "../../../config/hint-context.ts";
import type { Observation } from "../../../model/observation.ts";
import { clusterType, databaseId, type Place } from "../operations/data/postgres/cluster.ts";
import type { Generation } from "../operations/data/postgres/generations.ts";
import type { BackupSettings } from "../plan/store-settings.ts";

type Settings = NonNullable<BackupSettings["databases"]>;

export interface Creation {
  refusal?: string;
  /** Whether the refusal is only for lack of an answer. @default false */
  isUnknown?: true;
  warning?: string;
}

const path = `addons.${backupAddon}.settings.databases`;

/** Judges the creation of a database. @param wasDeployed whether the last successful `up` had its add-on */
export function creationVerdict(
  place: Place,
  { generation, restoreFrom }: Settings,
  found: Observation<Generation[]>,
  wasDeployed: boolean,
): Creation {
  const missing = `${databaseId(place)} does not exist`;
  const restored = {
    warning: `${missing}, so it is restored from generation ${restoreFrom}; a database that exists is not restored`,
  };
  if (!found.isKnown) {
    if (restoreFrom) return restored;
    if (!wasDeployed) return {};
    const hint = `to restore it, set ${path} to { generation: ${generation + 1}, restoreFrom: ${generation} }; to start it empty, remove that setting`;
    return {
      refusal: `${missing} and would start empty, and its backups are unknown: ${found.reason}; ${hint}`,
      isUnknown: true,
    };
  }
  const usable = found.value.filter(({ points }) => points.length > 0).map(({ number }) => number);
  const newest = usable.at(-1);
  const free = Math.max(generation, (found.value.at(-1)?.number ?? 0) + 1);
  const hint = [
    ...(newest ? [`to restore it, set ${path} to { generation: ${free}, restoreFrom: ${newest} }`] : []),
    `to start it empty, set ${newest ? "it" : path} to { generation: ${free} }`,
  ].join("; ");
  if (usable.includes(generation)) {
    const effect = restoreFrom ? `get the older data of generation ${restoreFrom}` : "start empty";
    return { refusal: `${missing} and would ${effect}, although generation ${generation} has its backups; ${hint}` };
  }
  if (!restoreFrom) {
    const backups = newest ? `generation ${newest} keeps its backups` : "the bucket has no complete backup of it";
    return newest || wasDeployed ? { warning: `${missing} and starts empty; ${backups}` } : {};
  }
  if (usable.includes(restoreFrom)) return restored;
  const problem = `${missing} and cannot start, because generation ${restoreFrom} has no complete backup of it`;
  // The setting applies to all databases, and the others can need it.
  if (newest) return { refusal: `${problem}; ${hint}` };
  return { warning: `${problem}; when the other databases are restored, remove restoreFrom, ${recreate(place)}` };
}

export function notRestoredWarning(place: Place, { generation, restoreFrom }: Settings): string {
  return (
    `${databaseId(place)} exists and is not restored: restoreFrom only applies to a new database; to replace its data ` +
    `with that of generation ${restoreFrom}, set generation to ${generation + 1}, ${recreate(place)}`
  );
}

function recreate({ namespace, name }: Place): string {
  return `delete it with \`${cli("kubectl")} delete ${clusterType} ${name} -n ${namespace}\`, and run \`${orrery(`up ${hintedStack()} --refresh`, { isRunning: true })}\``;
}
