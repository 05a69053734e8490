/** Finds volumes, databases and Secrets with backups that were deleted or created again. A refresh only sees their names. */

import { readFile } from "node:fs/promises";
import type { MissingData } from "../../../cli/run/status/chart-check.ts";
import { orrery } from "../../../config/command-name.ts";
import type { Deployed } from "../../../model/facts.ts";
import type { KubeconfigPath } from "../../../model/kubeconfig.ts";
import { observe } from "../../../model/observation.ts";
import { LiveCluster } from "../../../operations/clients/live-cluster.ts";
import { readKubeconfig } from "../../../operations/managed/connect.ts";
import { changedItems, type ItemChange } from "../operations/data/presence.ts";
import { commandToRestore, itemId } from "../operations/data/record.ts";
import { deployedSteps } from "../operations/data/step-record.ts";
import type { BackupItem } from "../operations/data/types.ts";

type DataDrift = Record<"drift" | "remaining" | "failures" | "unseen", string[]>;

const objectKinds = { volume: "PersistentVolumeClaim", database: "Cluster", secret: "Secret", openbao: "StatefulSet" };

/** @param ofCharts findings of the charts, which already have the next step for their missing objects */
export async function dataDrift(
  stack: string,
  deployed: Pick<Deployed, "resources">,
  kubeconfig: KubeconfigPath,
  ofCharts: readonly string[],
): Promise<DataDrift> {
  const found: DataDrift = { drift: [], remaining: [], failures: [], unseen: [] };
  const checks = deployedSteps(deployed).map(async ({ items, present = {}, downstream }) => {
    if (Object.keys(present).length === 0) return;
    const cluster = downstream ? `${stack}/${downstream}` : stack;
    const changes = await observe(async () => {
      const own = await readFile(kubeconfig, "utf8");
      const config = downstream ? await readKubeconfig(own, downstream) : own;
      return changedItems(items, present, LiveCluster.at(config).kubectl);
    });
    if (!changes.isKnown) {
      found[downstream ? "unseen" : "failures"].push(`the data of ${cluster} was not compared: ${changes.reason}`);
      return;
    }
    for (const each of changes.value) {
      const { kind, namespace, name } = each.item;
      const missing = `${objectKinds[kind]} ${namespace}/${name} is missing`;
      if (each.change === "missing" && ofCharts.some((text) => text.includes(missing))) continue;
      found[each.change === "resized" ? "remaining" : "drift"].push(describeItemChange(cluster, each));
    }
  });
  await Promise.all(checks);
  return found;
}

/** @param cluster its name in commands: `sol` or `sol/media` */
export function describeItemChange(cluster: string, found: ItemChange): string {
  const [, downstream] = cluster.split("/");
  const subject = `${itemId(found.item)}${downstream ? ` in cluster ${downstream}` : ""}`;
  const up = `\`${orrery(`up ${cluster} --refresh`)}\``;
  if (found.change === "resized")
    return `${subject} was resized from ${found.from} to ${found.to}; to record that size for its restore, run ${up}`;
  const restore = `to get its data back, run \`${commandToRestore(cluster, found.item, "latest")}\``;
  if (found.change === "recreated")
    return `${subject} was deleted and created again without a restore; ${restore}; to back it up as it is, run ${up}`;
  const state = found.item.kind === "volume" ? "is missing or not bound" : "is missing";
  return `${subject} ${state}; ${restore}; if it was deleted on purpose, remove it from the setting backup`;
}

/** Returns how to restore a chart's missing PVC or database; undefined if it has no backups, or may start empty. */
export function restoreStepOf(
  data: MissingData,
  cluster: string,
  items: readonly BackupItem[] = [],
): string | undefined {
  if (!items.some((item) => itemId(item) === itemId(data) && !item.startEmpty)) return undefined;
  const option = data.kind === "volume" ? "--volume" : "--database";
  const restore = orrery(`restore ${cluster} ${option} ${data.namespace}/${data.name} --at latest`);
  return `to get it back with its data, run \`${restore}\`, or add it to backup.startEmpty`;
}
