/** Reads the health of clusters like `status`, because a cluster can match its stack file and still not work. */
import { describeCause } from "../../operations/observed/platform/causes.ts";
import type { Cause, PlatformHealth } from "../../operations/observed/platform/types.ts";
import { describeRemaining } from "../../operations/pending-settings/finding.ts";
import type { AskedBackend } from "../backend/missing-stack.ts";
import type { RunRequest } from "../command-line/arguments.ts";
import type { RunOptions } from "../progress/run-options.ts";
import { runRequest } from "../run/run.ts";
import type { StackOutcome } from "../summary/outcome.ts";
import { shownCauses } from "../summary/platform-text.ts";

export interface ClusterHealth {
  stack: string;
  state: PlatformHealth["state"];
  /** Of nodes, etcd and machines, or why the cluster could not be read. */
  problems: string[];
  /** Without logs, because the result of `drift` is often published. */
  causes: Cause[];
}

/** Leaves out the clusters that are not deployed, and then names the backend. */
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

function healthIn({ stack, health, summary, failure }: StackOutcome): ClusterHealth {
  const causes = summary?.kind === "cluster" ? shownCauses(summary, health?.state) : [];
  return {
    stack,
    state: health?.overall ?? "unknown",
    problems: health?.problems ?? failure?.causes.map(({ message }) => message) ?? [],
    causes: causes.map(({ log: _, ...cause }) => cause),
  };
}

export function healthLines({ stack, state, problems, causes }: ClusterHealth): string[] {
  const reasons = causes.map((cause) => describeCause(cause).replaceAll("\n", "; "));
  return [state, ...problems, ...reasons].map((text) => `${stack}: ${text}`);
}
