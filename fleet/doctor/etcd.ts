/** Checks etcd in the clusters whose talosconfig an earlier command has saved on this machine. */
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { aboutStack } from "../../config/hint-context.ts";
import { splitOffline } from "../../facts/offline.ts";
import { readEtcdSummary } from "../../operations/etcd/summary.ts";
import { clusterFiles } from "../picture/cluster-files.ts";
import type { Folders } from "../project/folders.ts";
import { type CheckResult, type Diagnosis, error, type Planned, resultOf, warning } from "./findings.ts";

/** Returns no result without a finding, because a cluster can be off or not deployed. */
export async function checkEtcd(plans: Planned["plans"], folders: Folders): Promise<CheckResult[]> {
  const reading = Object.entries(plans).map(async ([name, { facts }]): Promise<Diagnosis[]> => {
    const file = clusterFiles(folders, name).talosconfig;
    if (!existsSync(file)) return [];
    const nodes = facts.nodes.map(({ name, role, addresses: [address = ""], isOffline }) => ({
      name,
      role,
      address,
      isOffline,
    }));
    const cluster = {
      name,
      talos: facts.release.talos,
      ...splitOffline(nodes),
      talosconfig: () => readFile(file, "utf8"),
    };
    const { advice, alarms = [] } = (await aboutStack({ name }, () => readEtcdSummary(cluster))) ?? {};
    return advice ? [(alarms.length > 0 ? error : warning)(`${name}: ${advice.problem}`, advice.remedy)] : [];
  });
  const findings = (await Promise.all(reading)).flat();
  return findings.length > 0 ? [resultOf("etcd", findings)] : [];
}
