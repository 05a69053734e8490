/** Measures `status` with few and with many pods. */
import type { ClusterApi } from "../../../src/lab/kubernetes/api.ts";
import { byHand } from "../../lab/support/by-hand.ts";
import { counters, type MeasuredRun, measureRun } from "./measured-run.ts";
import { median } from "./numbers.ts";
import { type Scenario, writeScenario } from "./scenario.ts";

export interface StatusCost {
  peakMiB: number;
  /** Calls of `kubectl` and `talosctl`. */
  requests: number;
}

export interface StatusCosts {
  few: StatusCost;
  /** With `pods` further pods. */
  many: StatusCost;
  pods: number;
}

const [applications, replicas] = [100, 50];

export async function measureStatus(folder: string, runs: number): Promise<StatusCosts> {
  const site = writeScenario(folder, 1, 6);
  await measureRun(site, "up", []);
  // The first run fills the compile cache.
  await runStatus(site);
  const few = await medianCost(site, runs);
  await byHand(site, site.stacks[0] ?? "", ({ api }) => addPods(api));
  return { few, many: await medianCost(site, runs), pods: applications * replicas };
}

export async function runStatus(site: Scenario): Promise<MeasuredRun> {
  const run = await measureRun(site, "status", []);
  const health = run.outcome.stacks.find((each) => each.health)?.health;
  // A command that gives up early would look fast.
  if (!health?.text.startsWith("healthy")) throw new Error(`the measured cluster is not healthy: ${health?.text}`);
  return run;
}

async function medianCost(site: Scenario, runs: number): Promise<StatusCost> {
  const costs: StatusCost[] = [];
  for (let run = 0; run < runs; run += 1) {
    const before = requestsIn(site);
    const { peakMiB } = await runStatus(site);
    costs.push({ peakMiB, requests: requestsIn(site) - before });
  }
  return { peakMiB: median(costs.map((cost) => cost.peakMiB)), requests: median(costs.map((cost) => cost.requests)) };
}

function requestsIn(site: Scenario): number {
  const calls = Object.entries(counters(site)).filter(([name]) => /^(kube|talos)ctl\./.test(name));
  return calls.reduce((sum, [, count]) => sum + count, 0);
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
