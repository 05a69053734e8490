import type { Cost, Measurement } from "./measure.ts";
import { bytes, duration, slope } from "./numbers.ts";
import type { StartUp } from "./startup.ts";

/** One result with its limit, and whether it is within the limit. */
export interface Line {
  what: string;
  bar: string;
  measured: string;
  holds: boolean;
}

export interface Results {
  startUp: StartUp;
  /** A single cluster with a growing number of nodes. */
  nodes: Measurement[];
  /** A growing number of clusters of the same size. */
  clusters: Measurement[];
}

const mostToolCalls = 40;

export function linesOf({ startUp, nodes, clusters }: Results): Line[] {
  const lines: Line[] = [];
  const [smallest] = nodes;
  const add = (what: string, bar: string, measured: string, holds: boolean) =>
    lines.push({ what, bar, measured, holds });
  if (smallest) {
    const { stackMs, peakMiB } = smallest.preview;
    const size = `${smallest.nodesPerCluster} nodes, no changes`;
    add(`preview, ${size}`, "1.0 s", duration(stackMs), stackMs <= 1000);
    add(`memory over all processes, preview, ${size}`, "300 MB", `${inMB(peakMiB)} MB`, inMB(peakMiB) <= 300);
  }
  const perResource = slope(nodes.map((at) => ({ x: at.resources, y: at.preview.stackMs })));
  if (Number.isFinite(perResource)) {
    const limit = 1.5 * slope(nodes.map((at) => ({ x: at.resources, y: at.floorMs })));
    const bar = `${limit.toFixed(1)} ms: 1.5 times the bare engine`;
    add("preview, each additional resource", bar, `${perResource.toFixed(1)} ms`, perResource <= limit);
    add("growth of preview with nodes", "linear or better", ...growth(nodes, (at) => at.nodesPerCluster));
  }
  const stateOfNode = slope(nodes.map((at) => ({ x: at.nodesPerCluster, y: at.stateBytes })));
  if (Number.isFinite(stateOfNode)) {
    add("state, each additional node", "25 kB", bytes(stateOfNode), stateOfNode <= 25_000);
  }
  for (const { clusters: count, skipped } of clusters) {
    const limitMs = count > 10 ? 10_000 : 1000;
    const what = `preview of all, nothing changed since the last up, ${clustersOf(count)}`;
    add(what, duration(limitMs), duration(skipped.wallMs), skipped.wallMs <= limitMs);
  }
  if (clusters.length > 1) {
    add("growth of one cluster's preview with clusters", "linear or better", ...growth(clusters, (at) => at.clusters));
  }
  for (const at of clusters) {
    const what = `image transfers, ${clustersOf(at.clusters)} (one per release and storage)`;
    add(what, String(at.images), String(at.downloads), at.downloads === at.images);
  }
  if (smallest) {
    const perVm = sum(smallest.up, /^proxmox\..*\/(qemu|cluster\/resources)/) / smallest.nodesPerCluster;
    add("Proxmox API calls for a VM, first up", "counted", perVm.toFixed(1), true);
    // Each poll of a node or of Kubernetes is a call, so a slower start shows here on any machine.
    const calls = toolCalls(smallest.up);
    const what = `calls of talosctl and kubectl, first up, ${smallest.nodesPerCluster} nodes`;
    add(what, String(mostToolCalls), String(calls), calls <= mostToolCalls);
  }
  for (const { nodesPerCluster, upgrade } of nodes) {
    if (!upgrade) continue;
    const minutes = (ms: number) => `${Math.round(ms / 60_000)} min`;
    const measured = `${minutes(upgrade.totalMs)}; drains, installations and reboots alone: ${minutes(upgrade.leastMs)}`;
    add(`upgrade of ${nodesPerCluster} nodes, in the lab's time`, "counted", measured, true);
  }
  const added = startUp.programMs - startUp.bareMs;
  add(`start-up above bare @pulumi/pulumi (${duration(startUp.bareMs)})`, "130 ms", duration(added), added <= 130);
  return lines;
}

function clustersOf(count: number): string {
  return count === 1 ? "1 cluster" : `${count} clusters`;
}

export function barsTable(lines: Line[]): string {
  return table(
    ["what", "bar", "measured", ""],
    lines.map(({ what, bar, measured, holds }) => [what, bar, measured, verdict(bar, holds)]),
  );
}

function verdict(bar: string, holds: boolean): string {
  if (bar === "counted") return "";
  return holds ? "holds" : "misses";
}

/** Formats all values as a Markdown table with one row per size. */
export function sizesTable(measurements: Measurement[]): string {
  const head = [
    "clusters",
    "nodes each",
    "resources each",
    "first up",
    "up again",
    "preview",
    "preview, CPU",
    "preview of all, skipped",
    "most memory",
    "state",
    "calls, first up",
    "calls, preview",
  ];
  return table(
    head,
    measurements.map((at) => [
      String(at.clusters),
      String(at.nodesPerCluster),
      String(at.resources),
      duration(at.up.wallMs),
      duration(at.upWithRetry.wallMs),
      `${duration(at.preview.stackMs)} (${duration(at.preview.wallMs)})`,
      duration(at.preview.cpuMs),
      duration(at.skipped.wallMs),
      `${inMB(Math.max(at.up.peakMiB, at.preview.peakMiB, at.skipped.peakMiB))} MB`,
      `${bytes(at.stateBytes)} (${bytes(at.stateBytesPerNode)} a node)`,
      calls(at.up),
      calls(at.preview),
    ]),
  );
}

/** Doubling the size may at most double the cost, with a tolerance of 10 %. */
function growth(points: Measurement[], size: (at: Measurement) => number): [string, boolean] {
  const text = points.map((at) => `${size(at)}: ${duration(at.preview.stackMs)}`).join(", ");
  const linear = points.slice(1).every((at, index) => {
    const before = points[index];
    return before === undefined || at.preview.stackMs / before.preview.stackMs <= (size(at) / size(before)) * 1.1;
  });
  return [text, linear];
}

/**
 * Formats the calls to providers, the Proxmox API and command-line tools. Counters by type are already included in
 * others.
 */
function calls(cost: Cost): string {
  const providers = sum(cost, /^(proxmoxve|talos|kubernetes|command)\.[a-z]+$/i);
  return `${providers} / ${sum(cost, /^proxmox\./)} / ${toolCalls(cost)}`;
}

function toolCalls(cost: Cost): number {
  return sum(cost, /^(talosctl|kubectl)\.[^:]+$/);
}

function sum({ calls: counters }: Cost, pattern: RegExp): number {
  return Object.entries(counters).reduce((total, [name, count]) => (pattern.test(name) ? total + count : total), 0);
}

function inMB(mib: number): number {
  return Math.round(mib * 1.048576);
}

function table(head: string[], rows: string[][]): string {
  const line = (cells: string[]) => `| ${cells.join(" | ")} |`;
  return [line(head), line(head.map(() => "---")), ...rows.map(line)].join("\n");
}
