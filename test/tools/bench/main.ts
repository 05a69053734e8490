/** Measures the program in the lab and compares the results with their aims: `npm run bench`. */

import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { type Comparison, compare } from "./comparison.ts";
import { useDefaultCosts } from "./default-site.ts";
import { type DownstreamPreview, measureDownstream } from "./downstream.ts";
import { install, pack, useShellEnvironment } from "./installation.ts";
import { type Measurement, measure } from "./measure.ts";
import { measureRun } from "./measured-run.ts";
import { resultText, writePage } from "./page.ts";
import { measurePlainPreview } from "./plain-preview.ts";
import { measureRecovery } from "./recovery.ts";
import { aimsTable, comparisonTable, helmLine, type Line, linesOf, upgradeLine } from "./report.ts";
import { writeScenario } from "./scenario.ts";
import { measureSnapshot, type SnapshotMemory } from "./snapshot-memory.ts";
import { measureStatus, type StatusCosts } from "./status.ts";
import { measureUpgrade } from "./upgrade.ts";
import { measureValidate } from "./validate.ts";

const help = `Measures the packed package in sites in the lab. Takes 30 to 60 minutes on two cores.

Usage
  npm run bench [-- options]

Options
  --quick               6 nodes and 3 clusters, one run each; writes no page
  --short               everyday commands, an upgrade of 6 nodes, and 3 and 20 clusters
  --recovery            only the recovery of 6 nodes and the memory for snapshots; writes no page
  --downstream          only previews with 1 and 10 downstream clusters; writes no page
  --upgrade             only the upgrades of up to 30 nodes; writes no page
  --status              only status, with few and with 5,000 pods; writes no page
  --validate            only validate; writes no page
  --charts              only the calls of Helm, with a real Kubernetes API; writes no page
  --baseline <tarball>  also prints how common commands compare with those of this package
  --compare             only that comparison; writes no page
  --nodes <list>        sizes of one cluster (default 6,30,60)
  --clusters <list>     numbers of clusters (default 3,10,100)
  --cluster-nodes <n>   nodes of each of these clusters (default 1)
  --runs <n>            number of runs; the result is the median (default 3)
  --package <tarball>   measures this package instead of the repository; writes no page
  --keep                keeps the folder with stack files, state and lab data
  --no-page             does not write docs/development/benchmarks.md
  --help                show this text`;

const { values } = parseArgs({
  options: {
    short: { type: "boolean" },
    quick: { type: "boolean" },
    downstream: { type: "boolean" },
    upgrade: { type: "boolean" },
    status: { type: "boolean" },
    validate: { type: "boolean" },
    charts: { type: "boolean" },
    baseline: { type: "string" },
    compare: { type: "boolean" },
    recovery: { type: "boolean" },
    nodes: { type: "string" },
    clusters: { type: "string" },
    "cluster-nodes": { type: "string", default: "1" },
    runs: { type: "string", default: "3" },
    package: { type: "string" },
    keep: { type: "boolean" },
    "no-page": { type: "boolean" },
    help: { type: "boolean", short: "h" },
  },
});

const nodeCounts = values.nodes ?? (values.short ? "6" : "6,30,60");
const clusterCounts = values.clusters ?? (values.short ? "3,20" : "3,10,100");
const baseline = values.baseline && resolve(process.env.INIT_CWD ?? "", values.baseline);

for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => process.exit(130));

if (values.help) {
  console.log(help);
} else if (values.compare && !baseline) {
  console.error("error: --compare needs --baseline <tarball>");
  process.exitCode = 2;
} else if (values.charts) {
  const { countHelmCalls } = await import("./charts.ts");
  console.log(aimsTable([helmLine(await countHelmCalls())]));
} else {
  await run();
}

async function run(): Promise<void> {
  const quick = values.quick === true;
  const runs = quick ? 1 : number(values.runs);
  const clusterNodes = number(values["cluster-nodes"]);
  const folder = mkdtempSync(join(tmpdir(), "orrery-bench-"));
  const nodes: Measurement[] = [];
  const clusters: Measurement[] = [];
  try {
    const tarball = values.package && resolve(process.env.INIT_CWD ?? "", values.package);
    const hasPage = !quick && !tarball && !values["no-page"];
    const isPartial = quick || values.short || Boolean(tarball);
    useShellEnvironment();
    print("installing the package");
    install(folder, tarball || pack(folder));
    useDefaultCosts();
    // The comparison comes first, so that both packages begin with an empty compile cache.
    if (baseline) console.log(comparisonTable(await compareWith(baseline, folder, runs)));
    if (values.compare) return;
    if (values.upgrade) return await upgrades(folder);
    if (values.status)
      return console.log(aimsTable(linesOf({ nodes, clusters, status: await statusCosts(folder, runs) })));
    const validate = (): number => measureValidate(folder, runs);
    if (values.validate) return console.log(aimsTable(linesOf({ nodes, clusters, validateMs: validate() })));
    const downstream: DownstreamPreview[] = [];
    for (const count of values.downstream || !(isPartial || values.recovery) ? [1, 10] : []) {
      print(`downstream clusters: ${count}`);
      downstream.push(await measureDownstream(join(folder, "downstream"), count));
    }
    if (values.downstream) return console.log(aimsTable(linesOf({ nodes, clusters, downstream })));
    const hasRecovery = values.recovery || !isPartial;
    if (hasRecovery) print("first `up` and `recover`, in real time");
    const recovery = hasRecovery ? await measureRecovery(join(folder, "recovery")) : undefined;
    if (hasRecovery) print("memory for snapshots");
    const snapshots: SnapshotMemory[] = [];
    for (const sizeMiB of hasRecovery ? [100, 1000] : []) {
      snapshots.push(await measureSnapshot(join(folder, "snapshot"), sizeMiB));
    }
    if (values.recovery) return console.log(aimsTable(linesOf({ nodes, clusters, recovery, snapshots })));
    print("plain `pulumi preview`");
    const plainPreview = await measurePlainPreview(join(folder, "plain"), runs);
    const status = isPartial ? undefined : await statusCosts(folder, runs);
    // Older packages lack the command.
    const validateMs = tarball ? undefined : validate();
    // Results are kept even if a later size fails.
    const keep = () => {
      const results = {
        nodes,
        clusters,
        plainPreview,
        recovery,
        status,
        validateMs,
        snapshots,
        downstream,
        tarball,
      };
      if (hasPage) writePage(resolve(import.meta.dirname, "../../../docs/development/benchmarks.md"), results);
      return results;
    };
    keep();
    for (const count of quick ? [6] : list(nodeCounts)) {
      nodes.push(await one(folder, { clusters: 1, nodes: count }, runs));
      keep();
    }
    for (const count of quick ? [3] : list(clusterCounts)) {
      clusters.push(await one(folder, { clusters: count, nodes: clusterNodes }, runs));
      keep();
    }
    console.log(resultText(keep()));
  } finally {
    if (values.keep) print(`kept ${folder}`);
    else rmSync(folder, { recursive: true, force: true });
  }
}

function statusCosts(folder: string, runs: number): Promise<StatusCosts> {
  print("`status`");
  return measureStatus(join(folder, "status"), runs);
}

function compareWith(tarball: string, folder: string, runs: number): Promise<Comparison> {
  const other = join(folder, "baseline");
  mkdirSync(other);
  install(other, tarball);
  const repeats = values.short ? { sites: 1, runs } : { sites: runs, runs: 1 };
  return compare({ own: folder, baseline: other }, repeats, (what) => print(`comparison: ${what}`));
}

async function upgrades(folder: string): Promise<void> {
  const lines: Line[] = [];
  for (const nodesPerCluster of list(nodeCounts).filter((count) => count <= 30)) {
    print(`upgrade of ${nodesPerCluster} nodes`);
    const scenario = writeScenario(join(folder, `1x${nodesPerCluster}`), 1, nodesPerCluster);
    await measureRun(scenario, "up", []);
    lines.push(...upgradeLine({ nodesPerCluster, upgrade: await measureUpgrade(scenario, scenario.stacks[0] ?? "") }));
  }
  console.log(aimsTable(lines));
}

function one(folder: string, size: { clusters: number; nodes: number }, runs: number): Promise<Measurement> {
  const title = `${size.clusters} × ${size.nodes} nodes`;
  const place = join(folder, `${size.clusters}x${size.nodes}`);
  return measure(place, size, runs, (what) => print(`${title}: ${what}`));
}

function list(text: string): number[] {
  return text.split(",").map(number);
}

function number(text: string): number {
  const value = Number(text);
  if (!Number.isInteger(value) || value < 1) throw new Error(`"${text}" must be a whole number, 1 or more`);
  return value;
}

function print(what: string): void {
  console.error(`bench: ${what}`);
}
