/** With `--refresh`, a preview lists the deleted and edited objects of charts, and `up` restores them. */
import { messageOf } from "../../model/message.ts";
import { nameOf } from "../../model/urn.ts";
import type { EngineStack } from "../engine/engine.ts";
import { type ChartDrift, type ChartFinding, readChartDrift } from "./chart-drift.ts";
import type { StackRun } from "./stack-run.ts";

export async function planRestores(run: StackRun, stack: EngineStack): Promise<void> {
  const drift = await readChartDrift(run, stack);
  run.chartDrift = drift;
  warnOfRest(run, drift);
  const texts = drift.findings.flatMap(({ object, text }) => (object ? text : []));
  if (texts.length > 0) Object.assign(run.outcome, { result: "planned", restores: texts });
}

/**
 * Restores drifted objects before `deploy`, which may need them, such as the cluster's DNS or a webhook. Two groups are
 * restored after it: objects of add-ons that it changes, and PVCs and databases, which it may restore from a backup.
 * @throws Error if the cluster refuses an object
 */
export async function withRestoredCharts<T>(run: StackRun, stack: EngineStack, deploy: () => Promise<T>): Promise<T> {
  if (!run.context.request.refresh || stack.mode.kind === "recover") return deploy();
  const changed = new Set(run.changes.map(({ urn }) => nameOf(urn)));
  const isChanged = (finding: ChartFinding): boolean => resourcesOf(run, finding).some((name) => changed.has(name));
  let drift = await readChartDrift(run, stack);
  const early = drift.findings.filter((each) => !isChanged(each) && !each.object?.data);
  // Restore nothing if another run has locked the stack since the refresh. `deploy` then reports that lock.
  if (early.length > 0 && (await stack.locks()).length === 0) await restore(run, early);
  const result = await deploy();
  if (drift.findings.length + drift.failures.length > 0) drift = await readChartDrift(run, stack);
  warnOfRest(run, drift);
  // Skip changed add-ons of downstream clusters, because Sveltos may not have upgraded them yet.
  const errors = await restore(
    run,
    drift.findings.filter((each) => !(each.cluster && isChanged(each))),
  );
  if (errors.length > 0) throw new Error(errors.join("\n"));
  return result;
}

/** Returns the names that the resource of a chart has in each delivery. */
function resourcesOf({ plan }: StackRun, { addon, cluster }: ChartFinding): string[] {
  const own = plan?.facts.name;
  if (cluster) return [cluster, "downstream"].map((prefix) => `${own}-clusterprofile-${prefix}-${addon.name}`);
  return ["", "-helmrelease", "-ocirepository", "-clusterprofile"].map((kind) => `${own}-${addon.name}${kind}`);
}

/** Restores the drifted objects, and returns the errors. */
async function restore({ outcome, stopped }: StackRun, findings: readonly ChartFinding[]): Promise<string[]> {
  const errors: string[] = [];
  for (const { object, text } of findings) {
    if (!object) continue;
    stopped.throwIfAborted();
    try {
      await object.restore();
      outcome.restores = [...new Set([...(outcome.restores ?? []), text])];
    } catch (error) {
      errors.push(`${text}; ${messageOf(error)}`);
    }
  }
  return errors;
}

function warnOfRest({ outcome }: StackRun, { findings, failures, unseen }: ChartDrift): void {
  outcome.warnings.push(...failures, ...unseen, ...findings.flatMap(({ object, text }) => (object ? [] : text)));
}
