import type { Comparison } from "./comparison.ts";
import type { DownstreamPreview } from "./downstream.ts";
import type { Cost, Measurement } from "./measure.ts";
import { bytes, duration, median, slope } from "./numbers.ts";
import type { CpuParts, PlainPreview } from "./plain-preview.ts";
import type { RecoveryTime } from "./recovery.ts";
import type { SnapshotMemory } from "./snapshot-memory.ts";
import type { StatusCosts } from "./status.ts";

/** One result with its aim. */
export interface Line {
  what: string;
  aim: string;
  measured: string;
  /** Undefined for a figure without an aim. */
  isMet?: boolean;
}

export interface Results {
  /** A single cluster with a growing number of nodes. */
  nodes: Measurement[];
  /** A growing number of clusters of the same size. */
  clusters: Measurement[];
  plainPreview?: PlainPreview;
  /** A small and a large snapshot of etcd. */
  snapshots?: SnapshotMemory[];
  /** Few and many downstream clusters. */
  downstream?: DownstreamPreview[];
  recovery?: RecoveryTime;
  status?: StatusCosts;
  /** CPU time of `validate`. */
  validateMs?: number;
  /** The measured package, unless it was packed from this repository. */
  tarball?: string;
}

/** Compares the results with the aims. Durations are ratios within one run, so that they apply to other machines. */
export function linesOf({
  nodes,
  clusters,
  plainPreview,
  recovery,
  status,
  validateMs,
  snapshots = [],
  downstream = [],
}: Results): Line[] {
  return [
    ...nodes.flatMap(upgradeLine),
    ...(recovery ? [recoveryLine(recovery)] : []),
    ...unchangedFleetLines(clusters),
    ...(plainPreview ? [plainPreviewLine(plainPreview)] : []),
    ...(validateMs === undefined ? [] : [validateLine(validateMs)]),
    ...additionalCostLines(nodes),
    ...growthLines("nodes", nodes, (at) => at.nodesPerCluster),
    ...growthLines("clusters", clusters, (at) => at.clusters),
    ...downstreamLines(downstream),
    ...snapshotLines(snapshots),
    ...(status ? statusLines(status) : []),
    ...clusters.slice(-1).map(({ clusters: count, images, downloads }) => ({
      what: `image downloads, ${count} clusters`,
      aim: `${images}: one for each storage and image`,
      measured: String(downloads),
      isMet: downloads === images,
    })),
  ];
}

export function upgradeLine({ nodesPerCluster, upgrade }: Pick<Measurement, "nodesPerCluster" | "upgrade">): Line[] {
  if (!upgrade) return [];
  const { totalMs, leastMs, safetyMs } = upgrade;
  const what = `upgrade of ${nodesPerCluster} nodes, in the lab's time`;
  return [
    ratioLine(what, 1.45, "what drains, installations and reboots need", [totalMs, leastMs], duration),
    { what: "safety waits in that upgrade", aim: "", measured: duration(safetyMs) },
    { what: "requests and polls in that upgrade", aim: "", measured: duration(totalMs - leastMs - safetyMs) },
  ];
}

export function helmLine(calls: number): Line {
  const what = "calls of Helm in a `preview` with unchanged charts";
  return { what, aim: "0", measured: String(calls), isMet: calls === 0 };
}

function validateLine(cpuMs: number): Line {
  const what = "`validate` of the repository's own stack files, in CPU time";
  return { what, aim: duration(1500), measured: duration(cpuMs), isMet: cpuMs <= 1500 };
}

function statusLines({ few, many, pods }: StatusCosts): Line[] {
  const moreMB = ((many.peakMiB - few.peakMiB) * 2 ** 20) / 1e6;
  return [
    {
      what: `requests of \`status\` with ${pods} more pods`,
      aim: `${few.requests}: as many as without them`,
      measured: String(many.requests),
      isMet: many.requests > 0 && many.requests <= few.requests,
    },
    {
      what: `memory of \`status\` with ${pods} more pods`,
      aim: "200 MB more",
      measured: `${moreMB.toFixed(0)} MB more`,
      isMet: moreMB <= 200,
    },
  ];
}

function recoveryLine({ nodes, upMs, recoverMs }: RecoveryTime): Line {
  return ratioLine(
    `\`recover\` of ${nodes} nodes after a total loss`,
    1.3,
    "the first `up`",
    [recoverMs, upMs],
    duration,
  );
}

function downstreamLines([few, many]: DownstreamPreview[]): Line[] {
  if (!few || !many) return [];
  const what = `\`preview\` with ${many.clusters} downstream clusters`;
  const times = [many.wallMs, few.wallMs] as const;
  return [ratioLine(what, many.clusters / few.clusters, `that with ${few.clusters}`, times, duration)];
}

function snapshotLines([small, large]: SnapshotMemory[]): Line[] {
  if (!small || !large) return [];
  const what = `memory to save and open a snapshot of ${large.sizeMiB} MiB`;
  return [ratioLine(what, 1.3, `that for ${small.sizeMiB} MiB`, [large.peakMiB, small.peakMiB], megabytes)];
}

function unchangedFleetLines(clusters: Measurement[]): Line[] {
  const [first, last] = [clusters[0], clusters.at(-1)];
  if (!first || !last) return [];
  const engines = clusters.reduce((total, { skipped }) => total + skipped.engines, 0);
  const started = {
    what: "engines that a `preview` of an unchanged fleet starts",
    aim: "0",
    measured: String(engines),
  };
  const what = `each further unchanged cluster in a \`preview\`, from ${first.clusters} to ${last.clusters}, in CPU time`;
  const furtherMs = slope(clusters.map((at) => ({ x: at.clusters, y: at.skipped.cpuMs })));
  return [
    { ...started, isMet: engines === 0 },
    ...(first === last ? [] : [{ what, aim: "", measured: duration(furtherMs) }]),
  ];
}

function plainPreviewLine({ nodes, program, empty }: PlainPreview): Line {
  const what = `plain \`pulumi preview\` of ${nodes} nodes, in CPU time`;
  const floorMs = empty.engine + empty.node + program.plugins + program.tools;
  return ratioLine(what, 1.5, "an empty program, the plugins and the tools", [totalMs(program), floorMs], duration);
}

function totalMs({ engine, node, plugins, tools }: CpuParts): number {
  return engine + node + plugins + tools;
}

/** Formats the parts of a plain preview's CPU time as a Markdown table. */
export function cpuTable({ nodes, program, empty, hasOfficialHost }: PlainPreview): string {
  const engine = `Pulumi CLI with ${hasOfficialHost ? "its" : "Orrery's"} language host`;
  const cells = (at: CpuParts) => [at.engine, at.node, at.plugins, at.tools, totalMs(at)].map(duration);
  return table(
    ["program", engine, "Node.js", "the lab, for the plugins", "tools", "total"],
    [
      [`${nodes} nodes`, ...cells(program)],
      ["empty", ...cells(empty)],
    ],
  );
}

function additionalCostLines(nodes: Measurement[]): Line[] {
  if (nodes.length < 2) return [];
  const perResource = (y: (at: Measurement) => number) => slope(nodes.map((at) => ({ x: at.resources, y: y(at) })));
  const times = [perResource((at) => at.preview?.stackMs ?? Number.NaN), perResource((at) => at.floorMs)] as const;
  const state = slope(nodes.map((at) => ({ x: at.nodesPerCluster, y: at.stateBytes })));
  return [
    ratioLine(
      "each further resource in a preview",
      2,
      "what the bare engine needs",
      times,
      (ms) => `${ms.toFixed(1)} ms`,
    ),
    { what: "state for each further node", aim: "25 kB", measured: bytes(state), isMet: state <= 25_000 },
  ];
}

/** Compares the first `up` of the largest size with that of a tenth of it, or else of the smallest. */
function growthLines(unit: string, points: Measurement[], size: (at: Measurement) => number): Line[] {
  const large = points.at(-1);
  const small = large && (points.find((at) => size(at) * 10 === size(large)) ?? points[0]);
  if (!large || !small || large === small) return [];
  const factor = size(large) / size(small);
  const [what, base] = [`first \`up\` of ${size(large)} ${unit}`, `that of ${size(small)}`];
  return [
    ratioLine(`time for the ${what}`, factor, base, [large.up.wallMs, small.up.wallMs], duration),
    ratioLine(`memory for the ${what}`, factor, base, [large.up.peakMiB, small.up.peakMiB], megabytes),
  ];
}

function ratioLine(
  what: string,
  factor: number,
  base: string,
  [value, baseValue]: readonly [number, number],
  format: (value: number) => string,
): Line {
  const ratio = value / baseValue;
  return {
    what,
    aim: `${Number(factor.toFixed(2))} times ${base}`,
    measured: `${ratio.toFixed(2)} times (${format(value)}, ${format(baseValue)})`,
    // Other load can make the bare engine's cost negative.
    isMet: baseValue > 0 && ratio <= factor,
  };
}

/**
 * Formats the ratios to a baseline. Each run gives one ratio, and their range shows the noise. A command misses the aim
 * if its duration or its CPU time is more than a tenth higher in every run.
 */
export function comparisonTable({ baselineVersion, commands }: Comparison): string {
  const limit = 1.1;
  const rows = commands.map(({ what, own, baseline }) => {
    const measures = (["wallMs", "cpuMs"] as const).map((key) => {
      const ratios = own.map((time, run) => time[key] / (baseline[run]?.[key] ?? Number.NaN));
      const [least, middle, most] = [Math.min(...ratios), median(ratios), Math.max(...ratios)];
      const range = `${middle.toFixed(2)} (${own.length > 1 ? `${least.toFixed(2)} to ${most.toFixed(2)}` : "one run"})`;
      return { least, middle, cells: [duration(median(own.map((time) => time[key]))), range] };
    });
    const unlessMissed = measures.every(({ middle }) => middle <= limit) ? "met" : "within the noise";
    const verdict = measures.some(({ least }) => least > limit) ? "missed" : unlessMissed;
    return [what, ...measures.flatMap(({ cells }) => cells), verdict];
  });
  const ratio = `ratio to ${baselineVersion}`;
  return table(["command", "duration", ratio, "CPU time", ratio, `aim: at most ${limit}`], rows);
}

export function aimsTable(lines: Line[]): string {
  return table(
    ["what", "aim: at most", "measured", ""],
    lines.map(({ what, aim, measured, isMet }) => [
      what,
      aim,
      measured,
      isMet === undefined ? "" : isMet ? "met" : "missed",
    ]),
  );
}

/** Formats all values as a Markdown table with one row per size. */
export function sizesTable(measurements: Measurement[]): string {
  const head = [
    "clusters",
    "nodes each",
    "first `up`",
    "memory",
    "`preview`, unchanged",
    "`preview`, changed",
    "`preview` by the engine",
    "state each",
  ];
  const previewOf = (cost?: Cost) => (cost ? `${duration(cost.stackMs)} (${cost.unchangedResources} resources)` : "");
  return table(
    head,
    measurements.map((at) => [
      String(at.clusters),
      String(at.nodesPerCluster),
      duration(at.up.wallMs),
      megabytes(at.up.peakMiB),
      duration(at.skipped.wallMs),
      at.changed ? duration(at.changed.wallMs) : "",
      previewOf(at.preview),
      bytes(at.stateBytes),
    ]),
  );
}

function megabytes(mib: number): string {
  return `${Math.round(mib * 1.048576)} MB`;
}

function table(head: string[], rows: string[][]): string {
  const line = (cells: string[]) => `| ${cells.join(" | ")} |`;
  return [line(head), line(head.map(() => "---")), ...rows.map(line)].join("\n");
}
