import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { pullMs } from "../../lab/talos/image-store.ts";
import { writeMs } from "../../lab/tools/talosctl/upgrade.ts";
import type { WorldRecord } from "../../lab/world/state.ts";
import { runFleet } from "./fleet-run.ts";
import type { Scenario } from "./scenario.ts";

/** Factor by which waiting is faster than in real time. The time of other processes, such as the engine, counts as often. */
const speed = 10;

/** Duration of an upgrade of all nodes, in the virtual time of the lab. */
export interface UpgradeTime {
  /** From the first pull of the installer until the last node has its new configuration. */
  totalMs: number;
  /**
   * Time for the first installation, and in which a node was drained or rebooted, or an API server was starting. All other
   * installations could run in the meantime.
   */
  leastMs: number;
}

/** Installs another image on all nodes of a cluster, and measures how long that takes. */
export async function measureUpgrade(scenario: Scenario, stack: string): Promise<UpgradeTime> {
  changeImage(scenario);
  const before = recordsOf(scenario).length;
  await runFleet(scenario, "up", [stack], { ORRERY_LAB_SPEED: String(speed) });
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
function upgradeTime(records: WorldRecord[]): UpgradeTime {
  const first = (records.find(({ kind }) => kind === "node.pull")?.atMs ?? 0) - pullMs;
  const last = records.findLast(({ kind }) => kind === "node.configure")?.atMs ?? 0;
  let leastMs = pullMs + writeMs;
  let sinceMs = 0;
  const busy = new Set<string>();
  for (const { kind, subject, atMs, details } of records) {
    const isApi = kind === "kubernetes.api";
    if (kind === "node.cordon" || (isApi && details?.servers !== details?.controlPlanes)) {
      if (busy.size === 0) sinceMs = atMs;
      busy.add(subject);
    } else if ((isApi || kind === "node.ready") && busy.delete(subject) && busy.size === 0) leastMs += atMs - sinceMs;
  }
  return { totalMs: last - first, leastMs };
}

function recordsOf({ folder }: Scenario): WorldRecord[] {
  const [file] = globSync(".orrery/lab/**/world.json", { cwd: folder });
  return file ? JSON.parse(readFileSync(join(folder, file), "utf8")).records : [];
}
