/** Finds the PVCs and databases that a cluster with a bucket would lose, for `status --strict`. */

import { backupAddon } from "../../../addons/backup-store.ts";
import { orrery, settingsPlace } from "../../../config/command-name.ts";
import { hasArguments } from "../../../config/hint-context.ts";
import type { ClusterConfig } from "../../../config/index.ts";
import { clusterKey } from "../../../config/load.ts";
import type { DataGaps, DataStatus, ItemStatus } from "../../../model/reported-status.ts";
import { itemId } from "../operations/data/record.ts";
import type { BackupItem } from "../operations/data/types.ts";

interface CoveredCluster {
  /** Its setting `backup`, as the user has written it. */
  setting: ClusterConfig["backup"];
  /** Items of the last `up`. */
  deployed: readonly BackupItem[];
}

interface NextEdit {
  /** `in your program` */
  place: string;
  /** Deploys the edit. */
  command: string;
}

/**
 * Returns where the user changes the settings of a stack, and how to deploy them.
 * @param needsPush whether a part of the cluster comes from Git
 */
export function nextEdit(stack: string, needsPush: boolean): NextEdit {
  return {
    place: `${hasArguments() ? "" : `under ${clusterKey} `}in ${settingsPlace()}`,
    command: orrery(`up ${stack}${needsPush ? " --push" : ""}`),
  };
}

const placeOf = ({ namespace, name }: Pick<BackupItem, "namespace" | "name">): string => `${namespace}/${name}`;

/** Returns undefined if the user has turned off the cluster's backups. */
export function gapsIn(
  { items, problem, objectProblems = [] }: DataStatus,
  { setting, deployed }: CoveredCluster,
): DataGaps | undefined {
  if (setting === false) return undefined;
  const isListed = (item: ItemStatus): boolean => deployed.some((each) => itemId(each) === itemId(item));
  const isExcluded = (place: string): boolean =>
    (setting?.exclude ?? []).some((each) =>
      each.endsWith("*") ? place.startsWith(each.slice(0, -1)) : place === each,
    );
  const needed = items.filter(
    (item) => !item.partOf && !item.hasNoData && (isListed(item) || !isExcluded(placeOf(item))),
  );
  return {
    missing: needed.filter((item) => item.backup === "none" && !item.problem).map(itemId),
    failing: [...(problem ? [problem] : []), ...needed.flatMap((item) => item.problem ?? []), ...objectProblems],
  };
}

/** Returns a gap if the stack files give a cluster a bucket, but no `up` has set up its backups. */
export function undeployedGaps(planned: readonly { name: string }[], deployed: typeof planned): DataGaps | undefined {
  const hasBackups = (addons: typeof planned): boolean => addons.some(({ name }) => name === backupAddon);
  if (!hasBackups(planned) || hasBackups(deployed)) return undefined;
  return { missing: [], failing: ["its backups are not set up yet; run `up`"] };
}

/**
 * Returns a gap until the user confirms `backup: false`, because `import` writes that line, and the key of the same name
 * for VM disks differs only in its indentation.
 */
export function optOutGaps(
  { backup, acceptRisks }: Pick<ClusterConfig, "backup" | "acceptRisks">,
  hasBucket: boolean,
  place: string,
): DataGaps | undefined {
  if (backup !== false || !hasBucket || acceptRisks?.["no-backups"]) return undefined;
  const answers = "remove that line and run `up`, or set acceptRisks.no-backups to true";
  return { missing: [], failing: [`\`backup: false\` in ${place} turns off its backups; ${answers}`] };
}

/**
 * Returns the warning for items without backups, with the lines for either answer.
 * @param keys path of the setting `backup`, below `orrery:cluster`
 */
export function missingText(
  missing: string[],
  setting: CoveredCluster["setting"],
  keys: string[],
  { place, command }: NextEdit,
): string {
  const { volumes = [], databases = [], exclude = [] } = setting || {};
  const placesOf = (kind: string): string[] =>
    missing.flatMap((id) => (id.startsWith(`${kind} `) ? id.slice(kind.length + 1) : []));
  const entry = (key: string, before: string[], added: string[]): string[] =>
    added.length > 0 ? [`${key}: [${[...new Set([...before, ...added])].join(", ")}]`] : [];
  const lines = (entries: string[]): string[] => [
    ...keys.map((key, depth) => `${"  ".repeat(depth + 1)}${key}:`),
    ...entries.map((text) => "  ".repeat(keys.length + 1) + text),
  ];
  const [newVolumes, newDatabases] = [placesOf("volume"), placesOf("database")];
  return [
    `no backup covers ${missing.join(", ")}`,
    `to back up the data, set this ${place}, and run ${command}:`,
    ...lines([...entry("volumes", volumes, newVolumes), ...entry("databases", databases, newDatabases)]),
    "for data that you can afford to lose, set instead:",
    ...lines(entry("exclude", exclude, [...newVolumes, ...newDatabases])),
  ].join("\n");
}
