import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { leaseMs } from "../../../src/lab/kubernetes/leader-election.ts";
import { pullMs } from "../../../src/lab/talos/image-store.ts";
import { writeMs } from "../../../src/lab/tools/talosctl/upgrade.ts";
import type { WorldRecord } from "../../../src/lab/world/state.ts";
import { provenSeconds } from "../../../src/operations/health/leader-election.ts";
import { stablePauses } from "../../../src/operations/health/node-health.ts";
import { measureRun } from "./measured-run.ts";
import type { Scenario } from "./scenario.ts";

type Period = [fromMs: number, toMs: number];

/** Duration of an upgrade of all nodes, in the virtual time of the lab. */
export interface UpgradeTime {
  /** From the first pull of the installer until the last node has its new configuration. */
  totalMs: number;
  /**
   * Time for the first installation, and in which a node was drained or rebooted, or an API server was starting. All other
   * installations could run in the meantime.
   */
  leastMs: number;
  /** Further time for leader handovers, stability windows, and control planes that install in turn. */
  safetyMs: number;
}

/** Installs another image on all nodes of a cluster, and measures how long that takes. */
export async function measureUpgrade(scenario: Scenario, stack: string): Promise<UpgradeTime> {
  changeImage(scenario);
  const before = recordsOf(scenario).length;
  await measureRun(scenario, "up", [stack], { ORRERY_LAB_SPEED: "Infinity" });
  return upgradeTime(recordsOf(scenario).slice(before));
}

/** Edits the releases, so that the next `up` upgrades each node. */
export function changeImage(scenario: Scenario): void {
  const file = join(scenario.folder, "Pulumi.shared.yaml");
  const shared = parse(readFileSync(file, "utf8"));
  for (const release of Object.values<{ kernelArguments?: string[] }>(shared.config["orrery:shared"].releases)) {
    release.kernelArguments = [...(release.kernelArguments ?? []), "orrery.benchmark=1"];
  }
  writeFileSync(file, stringify(shared));
}

/** Reads the duration of an upgrade from the records of the lab. */
export function upgradeTime(records: WorldRecord[]): UpgradeTime {
  const first = (records.find(({ kind }) => kind === "node.pull")?.atMs ?? 0) - pullMs;
  const last = records.findLast(({ kind }) => kind === "node.configure")?.atMs ?? 0;
  const written = records.find(({ kind }) => kind === "node.upgrade")?.atMs ?? 0;
  const needed: Period[] = [
    [first, first + pullMs],
    [written - writeMs, written],
  ];
  let sinceMs = 0;
  const busy = new Set<string>();
  for (const { kind, subject, atMs, details } of records) {
    const isApi = kind === "kubernetes.api";
    if (kind === "node.cordon" || (isApi && details?.servers !== details?.controlPlanes)) {
      if (busy.size === 0) sinceMs = atMs;
      busy.add(subject);
    } else if ((isApi || kind === "node.ready") && busy.delete(subject) && busy.size === 0)
      needed.push([sinceMs, atMs]);
  }
  const leastMs = coveredMs(needed);
  return {
    totalMs: last - first,
    leastMs,
    safetyMs: coveredMs([...needed, ...records.flatMap(safetyWaits)]) - leastMs,
  };
}

/** Returns the shortest waits that Orrery's rules allow around an event, without any time for requests or polls. */
function safetyWaits({ kind, subject, atMs }: WorldRecord): Period[] {
  if (kind === "leader.evicted") return [[atMs, atMs + leaseMs + provenSeconds * 1000]];
  if (kind === "node.uncordon") return [[atMs - stablePauses.reduce((sum, each) => sum + each) * 1000, atMs]];
  return kind === "node.upgrade" && /cp\d+$/.test(subject) ? [[atMs - writeMs, atMs]] : [];
}

/** Counts the time in which periods overlap only once. */
function coveredMs(periods: Period[]): number {
  let [total, endMs] = [0, Number.NEGATIVE_INFINITY];
  for (const [fromMs, toMs] of periods.toSorted(([a], [b]) => a - b)) {
    total += Math.max(0, toMs - Math.max(fromMs, endMs));
    endMs = Math.max(endMs, toMs);
  }
  return total;
}

function recordsOf({ folder }: Scenario): WorldRecord[] {
  const [file] = globSync(".orrery/lab/**/world.json", { cwd: folder });
  return file ? JSON.parse(readFileSync(join(folder, file), "utf8")).records : [];
}
