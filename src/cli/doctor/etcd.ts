/** Checks etcd in the clusters whose talosconfig an earlier command has saved on this machine. */
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { aboutStack } from "../../config/hint-context.ts";
import type { ClusterFacts } from "../../model/facts.ts";
import { splitOffline } from "../../model/offline.ts";
import { readEtcdSummary } from "../../operations/etcd/summary.ts";
import { clusterFiles } from "../cluster-state/cluster-files.ts";
import type { Folders } from "../project/folders.ts";
import { type CheckResult, type Diagnosis, error, type Planned, resultOf, warning } from "./findings.ts";

/** Returns nothing instead of "passed" if there is no finding, because a cluster can be off or not deployed. */
export async function checkEtcd(plans: Planned["plans"], folders: Folders): Promise<CheckResult[]> {
  const reading = Object.entries(plans).map(async ([name, { facts }]): Promise<Diagnosis[]> => {
    const cluster = savedCluster(name, facts, folders);
    if (!cluster) return [];
    const { advice, alarms = [] } = (await aboutStack({ name }, () => readEtcdSummary(cluster))) ?? {};
    return advice ? [(alarms.length > 0 ? error : warning)(`${name}: ${advice.problem}`, advice.remedy)] : [];
  });
  const findings = (await Promise.all(reading)).flat();
  return findings.length > 0 ? [resultOf("etcd", findings)] : [];
}

/** Returns undefined if this machine has no talosconfig of the stack. */
export function savedCluster(
  stack: string,
  facts: ClusterFacts,
  folders: Folders,
): Parameters<typeof readEtcdSummary>[0] | undefined {
  const file = clusterFiles(folders, stack).talosconfig;
  if (!existsSync(file)) return undefined;
  const nodes = facts.nodes.map(({ name, role, addresses: [address = ""], isOffline }) => ({
    name,
    role,
    address,
    isOffline,
  }));
  return { name: stack, talos: facts.release.talos, ...splitOffline(nodes), talosconfig: () => readFile(file, "utf8") };
}
