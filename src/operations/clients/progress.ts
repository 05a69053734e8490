/**
 * Reports the progress of a wait. Errors of kubectl and talosctl are only shown if the wait fails, or with `--verbose`.
 */

import { messageOf } from "../../model/message.ts";
import { RequestError } from "../../model/request-error.ts";
import { stopSignal, ToolError, ToolTimeout } from "../../util/run-tool.ts";
import { isConnectionError, reasonOf } from "../../util/tool-errors.ts";
import { describeUnmet, LastingError, type Unmet } from "../../util/wait.ts";
import { failedWith } from "./errors.ts";
import { UnknownAnswer } from "./unknown-answer.ts";

export interface Progress {
  (message: string): void;
  /** Ends the messages that begin with `activity`. Only for displays that keep showing the last message. */
  done?: (activity: string) => void;
}

/** Time after which an unchanged message is repeated, in milliseconds. Displays drop old messages. */
const repeatMs = 30_000;

/** Milliseconds for which a condition is shown as a normal phase, such as booting. After that, its cause is shown. */
const normalMs = 180_000;

/**
 * Treats an error as an unmet condition. It is normal that requests fail while a server starts.
 * @throws UnknownAnswer, which ends the wait
 */
export function unmetBy(error: unknown, text = messageOf(error)): Unmet {
  if (error instanceof UnknownAnswer) throw error;
  const silent = (server: string): Unmet => ({
    text,
    phase: `${server} has not answered yet`,
    summary: `${server} does not answer`,
  });
  if (error instanceof RequestError && error.status === undefined) return silent("Proxmox VE");
  if (!(error instanceof ToolError) || !error.server) {
    return error instanceof Error && error.cause ? unmetBy(error.cause, text) : text;
  }
  const { server } = error;
  const reason = reasonOf(error.stderr);
  // Report TLS errors separately. They are normal until a machine has its configuration and the correct time.
  const isTls = failedWith(reason, "tls");
  if (error instanceof ToolTimeout || (isConnectionError(reason) && !isTls)) return silent(server);
  const summary = isTls ? `the connection to ${server} fails with a TLS error` : `${server} answers with an error`;
  return { text, phase: `${server} does not accept requests yet`, summary };
}

/** Describes a condition without the output of tools, unless the user has asked for it. */
export function summarize(unmet: Unmet): string {
  return typeof unmet === "string" || isVerbose() ? describeUnmet(unmet) : (unmet.summary ?? unmet.text);
}

/**
 * Returns a poll that also reports its unmet conditions, and treats an error as one.
 * @param goal such as `waiting for solcp01`
 * @param group all nodes of the wait: `3 control planes`. @default their number is not shown
 */
export function reporting(
  goal: string,
  progress: Progress | undefined,
  poll: () => Promise<Unmet[]>,
  group?: string,
): () => Promise<string[]> {
  let last: { message: string; atMs: number } | undefined;
  const startedAtMs = new Map<string, number>();
  const shown = (unmet: Unmet): Shown => {
    if (typeof unmet === "string" || unmet.phase === undefined || isVerbose()) return { words: summarize(unmet) };
    const { phase, node } = unmet;
    const key = `${node} ${phase}`;
    const sinceMs = startedAtMs.get(key) ?? Date.now();
    startedAtMs.set(key, sinceMs);
    return Date.now() - sinceMs < normalMs ? { words: phase, node } : { words: summarize(unmet) };
  };
  return async () => {
    const unmet = await poll().catch((error: unknown) => {
      if (error instanceof LastingError) throw error;
      return [unmetBy(error)];
    });
    const reasons = [...new Set(unmet.map(describeUnmet))];
    // Report nothing once Pulumi's engine has ended, because Pulumi would print an error instead of the message.
    if (stopSignal()?.aborted) return reasons;
    const message = `${goal}: ${combine(unmet.map(shown), group)}`;
    if (reasons.length === 0) {
      if (last) progress?.done?.(goal);
      last = undefined;
    } else if (message !== last?.message || Date.now() - last.atMs >= repeatMs) {
      last = { message, atMs: Date.now() };
      progress?.(message);
    }
    return reasons;
  };
}

/** Reports an activity for as long as its work takes. */
export async function during<T>(activity: string, progress: Progress | undefined, work: () => Promise<T>): Promise<T> {
  progress?.(activity);
  const timer = setInterval(() => stopSignal()?.aborted || progress?.(activity), repeatMs).unref();
  const result = await work().finally(() => clearInterval(timer));
  if (!stopSignal()?.aborted) progress?.done?.(activity);
  return result;
}

export function isVerbose(): boolean {
  return !["", "0", "false"].includes(process.env.ORRERY_VERBOSE ?? "");
}

interface Shown {
  words: string;
  node?: string;
}

/** Counts the nodes that are in the same phase, so that the length does not grow with the cluster. */
function combine(all: Shown[], group: string | undefined): string {
  const parts = [...Map.groupBy(all, ({ words }) => words)].map(([words, same]) => {
    const nodes = same.flatMap(({ node }) => node ?? []);
    if (nodes.length === 0) return words;
    if (nodes.length === 1) return `${nodes[0]} is ${words}`;
    return `${nodes.length} ${group ? `of ${group}` : "nodes"} are ${words}`;
  });
  return parts.filter((part) => part !== "").join("; ");
}
