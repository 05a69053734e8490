/**
 * Runs callbacks before and after Pulumi's engine plans its deletions. The engine plans deletions after the program has
 * returned, and no hook follows the last one. The SDK meanwhile waits in the call `signalAndWaitForShutdown`, after
 * which the engine still accepts log messages. Pulumi has no public callback for the end of a program or of its plan,
 * so this file wraps that call.
 * Delete this file when a program can register callbacks for both.
 * Source: github.com/pulumi/pulumi, v3.279.0: pkg/resource/deploy/source_eval.go (`SignalAndWaitForShutdown`,
 * `Cancel`).
 */
import { AsyncResource } from "node:async_hooks";
import { setImmediate as nextTurn } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { hasConnectionCode } from "./lost-engine.ts";
import { inlineRun, type RunStore } from "./run-store.ts";

interface Monitor {
  signalAndWaitForShutdown(request: unknown, answer: (...result: unknown[]) => void): void;
}

/**
 * Calls `before` when the whole program has succeeded, and `after` when the engine has planned the deletions too. The
 * two callbacks must not throw.
 */
export function aroundDeletions(before: () => Promise<void>, after: () => Promise<void>): void {
  const monitor = pulumi.runtime.getMonitor() as Partial<Monitor> | undefined;
  const signal = monitor?.signalAndWaitForShutdown?.bind(monitor);
  if (!monitor || !signal) return;
  const end = AsyncResource.bind(after);
  monitor.signalAndWaitForShutdown = (request, answer) =>
    void before().then(() => signal(request, (...result) => void end().then(() => answer(...result))));
}

/**
 * Keeps the engine from deleting anything if an inline program (one that the Automation API runs) has a later error.
 * The SDK only fails such a program after the deletions, which include each resource whose registration has failed. A
 * preview deletes nothing, and logs its refusals as errors.
 */
export function deleteNothingAfterErrors(): void {
  const store = inlineRun();
  const monitor = pulumi.runtime.getMonitor() as Partial<Monitor> | undefined;
  const signal = monitor?.signalAndWaitForShutdown?.bind(monitor);
  if (!store || !monitor || !signal || pulumi.runtime.isDryRun()) return;
  const errors = store.logErrorCount;
  const hasUnlogged = watchUnloggedErrors(store);
  // Wait one turn of the event loop, because rejections are reported after the microtasks that cause them.
  monitor.signalAndWaitForShutdown = (request, answer) =>
    void nextTurn().then(() =>
      store.logErrorCount === errors && !hasUnlogged() ? signal(request, answer) : answer(null),
    );
}

/** The SDK doesn't log a rejection with the code of a lost connection. Returns a function that tells if one has come. */
function watchUnloggedErrors(store: RunStore): () => boolean {
  let hasError = false;
  const note = (reason: unknown): void => {
    hasError ||= inlineRun() === store && hasConnectionCode(reason);
  };
  // However a run ends, the SDK then removes its own listeners. That is the signal to remove these too.
  const stop = (event: string | symbol): void => {
    if (event !== "uncaughtException" || inlineRun() !== store) return;
    process.off("removeListener", stop).off("unhandledRejection", note);
  };
  process.on("unhandledRejection", note).on("removeListener", stop);
  return () => hasError;
}
