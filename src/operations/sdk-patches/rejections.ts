/**
 * Gives each unhandled rejection to the run that has caused it. The Automation API has no public way to separate the
 * errors of inline programs that run at the same time: each run listens to all unhandled errors of the process.
 * Delete this file when the SDK gives such an error only to the run that has caused it.
 */
import { inlineRun } from "./run-store.ts";

type Handler = (...args: unknown[]) => void;

const events = ["unhandledRejection", "uncaughtException"] as const;
let watching = false;

/**
 * Attributes unhandled rejections to the stack whose program caused them. The Automation API treats them as errors of
 * every active run in the process, so one failed cluster would fail the others.
 */
export function separateRejections(): void {
  if (watching) return;
  watching = true;
  for (const event of events) wrapHandlersOf(event);
  process.on("unhandledRejection", ignoreEndedRuns);
}

/**
 * Ignores failures of programs whose run has ended, for example because the engine was killed. The run has already
 * reported its failure.
 */
function ignoreEndedRuns(reason: unknown): void {
  const isHandled = process.listenerCount("unhandledRejection") > 1;
  if (inlineRun() === undefined && !isHandled) throw reason;
}

function wrapHandlersOf(event: string): void {
  const seen = new WeakSet<Handler>();
  process.on("newListener", (added, listener: Handler) => {
    const run = inlineRun();
    // Adding the wrapper below emits `newListener` again, so skip the listeners that are already wrapped.
    if (run === undefined || added !== event || seen.has(listener)) return;
    seen.add(listener);
    let isNotified = false;
    const own = Object.assign(
      (...args: unknown[]) => {
        const cause = inlineRun();
        // The first error ends the program, and usually causes many more, which are dropped.
        if (isNotified || (cause !== undefined && cause !== run)) return;
        isNotified = cause === run;
        listener(...args);
      },
      // Allows `process.off` to find the wrapped handler.
      { listener },
    );
    // A listener can only be replaced after it was added.
    queueMicrotask(() => {
      if (!process.listeners(event as "unhandledRejection").includes(listener as never)) return;
      process.off(event, listener);
      // The listener of a program must see an error before the SDK's earlier one reports it.
      process.prependListener(event as "unhandledRejection", own);
    });
  });
}
