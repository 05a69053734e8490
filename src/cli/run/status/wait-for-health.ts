/** `status --wait` and `status --strict`. */

import type { DataGaps } from "../../../model/reported-status.ts";
import { causeLine } from "../../../operations/observed/platform/causes.ts";
import { sharedStack } from "../../../program/names.ts";
import { waitUntil } from "../../../util/wait.ts";
import type { RunRequest } from "../../command-line/arguments.ts";
import { plainDisplay } from "../../progress/display.ts";
import type { Terminal } from "../../progress/terminal.ts";
import { withoutMaintenance } from "../../summary/health.ts";
import type { RunOutcome, StackOutcome } from "../../summary/outcome.ts";
import { causesOf } from "../../summary/platform-text.ts";
import type { ClusterSummary } from "../../summary/stack-summary.ts";
import { runRequest } from "../run.ts";

/**
 * What must be healthy. Each scope includes the one before it. `add-ons` also covers node conditions and the user's
 * health checks. Deployments in CI use `add-ons`, which ignores the maintenance of a host.
 */
type HealthScope = "nodes" | "add-ons" | "backups";

/**
 * Polls the status until all clusters are healthy in the same reading, or until the timeout. Returns the last reading,
 * which is only `ok` if they were.
 */
export async function waitForHealth(
  request: RunRequest,
  timeoutSeconds: number,
  { options, log }: Terminal,
  scope: HealthScope = "nodes",
): Promise<RunOutcome | undefined> {
  const startedMs = performance.now();
  let outcome: RunOutcome | undefined;
  let problems: string[] = [];
  await waitUntil(async () => {
    outcome = await runRequest(request, { ...options, display: () => plainDisplay(() => {}) });
    const earlier = problems;
    problems = healthProblems(outcome?.stacks ?? [], request.stacks.length > 0, scope);
    for (const problem of problems) if (!earlier.includes(problem)) log(`waiting: ${problem}`);
    return problems;
  }, timeoutSeconds);
  if (problems.length > 0) log(`error: not healthy within ${timeoutSeconds}s: ${problems.join("; ")}`);
  const ok = problems.length === 0 && !(scope === "backups" && lacksBackups(outcome));
  return outcome && { ...outcome, ok, seconds: (performance.now() - startedMs) / 1000 };
}

/** Reads the status once. The result is only `ok` if the add-ons are healthy too, and the data has backups. */
export async function strictStatus(request: RunRequest, { options }: Terminal): Promise<RunOutcome | undefined> {
  const outcome = await runRequest(request, options);
  const isHealthy = healthProblems(outcome?.stacks ?? [], request.stacks.length > 0, "backups").length === 0;
  return outcome && { ...outcome, ok: isHealthy && !lacksBackups(outcome) };
}

/**
 * Returns whether a site with a backup bucket lacks something that a recovery needs. Waiting cannot fix that, and a
 * warning has the next step.
 */
export function lacksBackups({ stacks = [], recoveryFile }: Partial<RunOutcome> = {}): boolean {
  const gaps = stacks.flatMap(gapsOf);
  const lacksKeys = gaps.length > 0 && ["missing", "unrelated"].includes(recoveryFile?.state ?? "");
  // A new cluster has no snapshot until its job has run.
  const isOverdue = stacks.flatMap(clustersOf).some(({ backup }) => backup?.newest && backup.problem);
  return lacksKeys || isOverdue || gaps.some(({ missing }) => missing.length > 0);
}

function clustersOf({ summary }: StackOutcome): Pick<ClusterSummary, "backup" | "data">[] {
  return summary?.kind === "cluster" ? [summary, ...summary.downstream] : [];
}

function gapsOf(stack: StackOutcome): DataGaps[] {
  return clustersOf(stack).flatMap(({ data }) => data?.gaps ?? []);
}

/** @param areNamed whether the user has named the stacks. Otherwise, only the deployed clusters count */
export function healthProblems(
  stacks: readonly StackOutcome[],
  areNamed: boolean,
  scope: HealthScope = "nodes",
): string[] {
  const problems = stacks.flatMap((outcome) => {
    const { stack, result, health, summary, conditions } = outcome;
    if (result === "absent") return areNamed ? `${stack} is not deployed` : [];
    if (result !== "shown") return `${stack} cannot be read`;
    const causes = scope !== "nodes" && summary?.kind === "cluster" ? causesOf(summary).map(causeLine) : [];
    const backups = scope === "backups" ? gapsOf(outcome).flatMap(({ failing }) => failing) : [];
    const ofNodes = withoutMaintenance(health?.problems ?? [], scope === "add-ons" ? conditions : []);
    return [...ofNodes, ...causes, ...backups].map((problem) => `${stack}: ${problem}`);
  });
  const hasCluster = stacks.some(({ stack, result }) => stack !== sharedStack && result !== "absent");
  return areNamed || hasCluster ? problems : [...problems, "no cluster is deployed"];
}
