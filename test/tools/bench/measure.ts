import { measureFloorMs } from "./floor.ts";
import { clearLastUps, counters, type MeasuredRun, measureRun, stateBytes } from "./measured-run.ts";
import { median } from "./numbers.ts";
import { type Scenario, withChange, writeScenario } from "./scenario.ts";
import { measureUpgrade, type UpgradeTime } from "./upgrade.ts";

export interface Measurement {
  clusters: number;
  nodesPerCluster: number;
  /** First `up` of all stacks. */
  up: Cost;
  /** `preview` without changes, by the engine; only for a single cluster. */
  preview?: Cost;
  /** Median duration of the bare engine's preview, with the same number of resources; only for a single cluster. */
  floorMs: number;
  /** `preview` of all stacks that have not changed since their last `up`. */
  skipped: Cost;
  /** The same after an edit of the stack file; only for a single cluster. */
  changed?: Cost;
  stateBytes: number;
  resources: number;
  /** Boot images that hosts downloaded or received, in all runs. */
  downloads: number;
  /** Expected number of images: one per release and storage. */
  images: number;
  /** Upgrade of all nodes; only for a single cluster of at most 30 nodes. */
  upgrade?: UpgradeTime;
}

export interface Cost {
  /** Median duration of the whole command. */
  wallMs: number;
  /** Median CPU time of all its processes. */
  cpuMs: number;
  /** Median duration for the cluster alone: opening the stack and the engine's work. */
  stackMs: number;
  peakMiB: number;
  unchangedResources: number;
  /** Number of stacks for which an engine ran, in all runs. */
  engines: number;
}

/** Deploys a fleet of the given size in its own folder and measures it. */
export async function measure(
  folder: string,
  size: { clusters: number; nodes: number },
  runs: number,
  report: (what: string) => void,
): Promise<Measurement> {
  const scenario = writeScenario(folder, size.clusters, size.nodes);
  const stack = scenario.stacks[0] ?? "";
  const repeat = async (verb: string, stacks: string[], times: number): Promise<Cost> => {
    const all: MeasuredRun[] = [];
    for (let run = 0; run < times; run += 1) {
      report(`${verb} ${stacks.join(" ") || "everything"}, run ${run + 1} of ${times}`);
      all.push(await measureRun(scenario, verb, stacks));
    }
    return costOf(all, stack);
  };
  const up = await repeat("up", [], 1);
  const skipped = await repeat("preview", [], size.clusters === 1 ? 1 : runs);
  const changed =
    size.clusters === 1 ? await withChange(scenario, stack, () => repeat("preview", [], runs)) : undefined;
  const { preview, floorMs } =
    size.clusters === 1
      ? await comparePreviews(scenario, stack, runs, report)
      : { preview: undefined, floorMs: Number.NaN };
  const bytes = stateBytes(scenario, stack);
  const resources = preview?.unchangedResources ?? 0;
  const downloads = downloadsOf(scenario);
  const isUpgraded = size.clusters === 1 && size.nodes <= 30;
  if (isUpgraded) report(`upgrade ${stack}`);
  return {
    clusters: size.clusters,
    nodesPerCluster: size.nodes,
    up,
    preview,
    floorMs,
    skipped,
    changed,
    stateBytes: bytes,
    resources,
    downloads,
    images: scenario.images,
    ...(isUpgraded ? { upgrade: await measureUpgrade(scenario, stack) } : {}),
  };
}

/** Measures the program and the bare engine alternately, so that other load affects them equally. */
async function comparePreviews(scenario: Scenario, stack: string, runs: number, report: (what: string) => void) {
  const previews: MeasuredRun[] = [];
  const floorsMs: number[] = [];
  clearLastUps(scenario);
  for (let run = 0; run < runs; run += 1) {
    report(`preview ${stack} and the bare engine, run ${run + 1} of ${runs}`);
    previews.push(await measureRun(scenario, "preview", [stack, "--only"]));
    floorsMs.push(measureFloorMs(`${scenario.folder}-floor`, costOf(previews, stack).unchangedResources));
  }
  return { preview: costOf(previews, stack), floorMs: median(floorsMs) };
}

function costOf(runs: MeasuredRun[], stack: string): Cost {
  const outcomeIn = (run?: MeasuredRun) => run?.outcome.stacks.find((outcome) => outcome.stack === stack);
  return {
    wallMs: median(runs.map(({ wallMs }) => wallMs)),
    cpuMs: median(runs.map(({ cpuMs }) => cpuMs)),
    stackMs: median(runs.map((run) => (outcomeIn(run)?.seconds ?? Number.NaN) * 1000)),
    peakMiB: Math.max(...runs.map(({ peakMiB }) => peakMiB)),
    unchangedResources: outcomeIn(runs.at(-1))?.unchangedResources ?? 0,
    engines: runs.flatMap(({ outcome }) => outcome.stacks).filter(({ upToDate }) => !upToDate).length,
  };
}

/** Returns the number of boot images that storages received, from a host's download or an upload. */
function downloadsOf(scenario: Scenario): number {
  const all = counters(scenario);
  const route = "proxmox.POST /nodes/{node}/storage/{storage}";
  return (all[`${route}/download-url`] ?? 0) + (all[`${route}/upload`] ?? 0);
}
