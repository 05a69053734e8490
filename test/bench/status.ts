/** Measures `status` beside that of another version, and with many pods. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { ClusterApi } from "../../lab/kubernetes/api.ts";
import { byHand } from "../lab/support/by-hand.ts";
import { counters, runFleet } from "./fleet-run.ts";
import { median } from "./numbers.ts";
import { cpuTimeIn } from "./processes.ts";
import { type Scenario, writeScenario } from "./scenario.ts";

export interface StatusCost {
  wallMs: number;
  /** Of all processes. */
  cpuMs: number;
  peakMiB: number;
  /** Calls of `kubectl` and `talosctl`. */
  requests: number;
}

export interface StatusCosts {
  few: StatusCost;
  /** With `pods` further pods. */
  many: StatusCost;
  pods: number;
  /** Like `few`, with another version. @default not measured */
  baseline?: StatusCost;
}

const [applications, replicas] = [100, 50];

/** @param folders in which this version and, optionally, the baseline are installed */
export async function measureStatus(folders: string[], runs: number): Promise<StatusCosts> {
  const sites = folders.map((folder) => writeScenario(join(folder, "status"), 1, 6));
  for (const site of sites) {
    await runFleet(site, "up", []);
    // The first run fills the compile cache.
    await runFleet(site, "status", []);
  }
  const [few = assert.fail(), baseline] = await inTurns(sites, runs);
  const [own = assert.fail()] = sites;
  await byHand(own, own.stacks[0] ?? "", ({ api }) => addPods(api));
  const [many = assert.fail()] = await inTurns([own], runs);
  return { few, many, baseline, pods: applications * replicas };
}

/** Returns the medians for each site. The sites take turns, so that other load affects all of them. */
async function inTurns(sites: Scenario[], runs: number): Promise<StatusCost[]> {
  const samples = sites.map((): StatusCost[] => []);
  for (let run = 0; run < runs; run += 1) {
    for (const [index, site] of sites.entries()) samples[index]?.push(await costOf(site));
  }
  return samples.map((costs) => {
    const of = (key: keyof StatusCost): number => median(costs.map((cost) => cost[key]));
    return { wallMs: of("wallMs"), cpuMs: of("cpuMs"), peakMiB: of("peakMiB"), requests: of("requests") };
  });
}

async function costOf(site: Scenario): Promise<StatusCost> {
  const cpuMs = (): number => cpuTimeIn(readFileSync("/proc/self/stat", "utf8")).childrenMs;
  const requests = (): number =>
    Object.entries(counters(site)).reduce(
      (sum, [name, count]) => sum + (/^(kube|talos)ctl\./.test(name) ? count : 0),
      0,
    );
  const before = { cpuMs: cpuMs(), requests: requests() };
  const { wallMs, peakMiB, outcome } = await runFleet(site, "status", []);
  const health = outcome.stacks.find((each) => each.health)?.health;
  // A command that gives up early would look fast.
  if (!health?.text.startsWith("healthy")) throw new Error(`the measured cluster is not healthy: ${health?.text}`);
  return { wallMs, peakMiB, cpuMs: cpuMs() - before.cpuMs, requests: requests() - before.requests };
}

/** Adds Deployments with running pods of about 4 kB each. */
function addPods(api: ClusterApi): void {
  const env = Array.from({ length: 50 }, (_, index) => ({ name: `SETTING_${index}`, value: "x".repeat(40) }));
  const spec = { containers: [{ name: "web", image: "registry.example.net/web:1", env }] };
  const status = { phase: "Running", conditions: [{ type: "Ready", status: "True" }] };
  for (let index = 0; index < applications; index += 1) {
    const name = `web-${index}`;
    const labels = { app: name };
    const metadata = { name, namespace: "default", labels };
    const template = { metadata: { labels }, spec };
    api.create({
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata,
      spec: { replicas, selector: { matchLabels: labels }, template },
    });
    for (let pod = 0; pod < replicas; pod += 1) {
      api.setStatus(
        api.create({ apiVersion: "v1", kind: "Pod", metadata: { ...metadata, name: `${name}-${pod}` }, spec }),
        status,
      );
    }
  }
}
