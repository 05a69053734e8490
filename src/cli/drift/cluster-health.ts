/** Reads the health of clusters like `status`, because a cluster can match its stack file and still not work. */
import { describeCause, stateOf } from "../../operations/observed/platform/causes.ts";
import type { Cause, PlatformHealth } from "../../operations/observed/platform/types.ts";
import { describeRemaining } from "../../operations/pending-settings/finding.ts";
import type { AskedBackend } from "../backend/missing-stack.ts";
import type { RunRequest } from "../command-line/arguments.ts";
import type { RunOptions } from "../progress/run-options.ts";
import { runRequest } from "../run/run.ts";
import { type Health, withoutMaintenance } from "../summary/health.ts";
import type { StackOutcome } from "../summary/outcome.ts";
import { shownCauses } from "../summary/platform-text.ts";

export interface ClusterHealth {
  stack: string;
  /** `in maintenance`: healthy, apart from the nodes that `maintain` has drained or stopped. */
  state: PlatformHealth["state"] | "shut down" | "in maintenance";
  /** Of nodes, etcd and machines, or why the cluster could not be read. */
  problems: string[];
  /** Without logs, because the result of `drift` is often published. */
  causes: Cause[];
}

/** Omits the clusters that are not deployed. If there are any, the result names the backend that was searched. */
export async function readHealth(
  request: Omit<RunRequest, "verb">,
  options: RunOptions,
): Promise<{ health: ClusterHealth[]; remaining: string[]; knownFaults?: string[]; backend?: AskedBackend }> {
  if (request.stacks.length === 0) return { health: [], remaining: [] };
  const outcome = await runRequest({ ...request, verb: "status", json: false }, options);
  const health = (outcome?.stacks ?? [])
    .filter(({ stack, result }) => request.stacks.includes(stack) && result !== "absent")
    .map(healthIn);
  const knownFaults = outcome?.stacks.flatMap(({ stack, knownFaults = [] }) =>
    knownFaults.map((text) => `${stack}: ${text}`),
  );
  const remaining = (outcome?.stacks ?? []).flatMap(({ stack, summary }) =>
    summary?.kind === "cluster" && request.stacks.includes(stack)
      ? (summary.remaining ?? []).map((each) => `${stack}: ${describeRemaining(each)}`)
      : [],
  );
  return { health, remaining, knownFaults, backend: outcome?.backend };
}

export function healthIn({ stack, health, summary, failure, conditions }: StackOutcome): ClusterHealth {
  const causes = summary?.kind === "cluster" ? shownCauses(summary, health?.state) : [];
  const stateIn = ({ state, overall = "unknown", problems }: Health): ClusterHealth["state"] => {
    if (state === "shut down") return state;
    if (state !== "degraded" || withoutMaintenance(problems, conditions).length > 0) return overall;
    return causes.length === 0 ? "in maintenance" : stateOf(causes);
  };
  return {
    stack,
    state: health ? stateIn(health) : "unknown",
    problems: health?.problems ?? failure?.causes.map(({ message }) => message) ?? [],
    causes: causes.map(({ log: _, ...cause }) => cause),
  };
}

export function healthLines({ stack, state, problems, causes }: ClusterHealth): string[] {
  const reasons = causes.map((cause) => describeCause(cause).replaceAll("\n", "; "));
  return [state, ...problems, ...reasons].map((text) => `${stack}: ${text}`);
}
