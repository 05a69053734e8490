/**
 * Makes running hooks fail with a clear message after Ctrl-C in plain `pulumi up`. The engine waits for its running
 * hooks, but its language host interrupts the program that serves them, and kills it five seconds later. Without an
 * answer, the engine only reports a lost connection.
 * Source: github.com/pulumi/pulumi, v3.279.0: sdk/nodejs/cmd/pulumi-language-nodejs/main.go (`execRuntime`).
 */
import { setMaxListeners } from "node:events";
import { errorWasReported, isProgramProcess } from "../sdk-patches/program-process.ts";

/** Time until the program ends itself. Until then, hooks that the engine calls later also fail with the message. */
const graceMs = 4000;

let interrupted: AbortSignal | undefined;

/**
 * Returns a signal that Ctrl-C aborts. It is undefined unless the language host has started this process, because the
 * Orrery CLI and other users of the Automation API handle their own signals.
 */
export function interruptSignal(): AbortSignal | undefined {
  if (interrupted || !isProgramProcess()) return interrupted;
  const controller = new AbortController();
  interrupted = controller.signal;
  setMaxListeners(0, interrupted);
  process.on("SIGINT", () => {
    controller.abort(new Error("interrupted; run the same command again to continue"));
    setTimeout(exitIfInterrupted, graceMs).unref();
  });
  return interrupted;
}

/** Exits if Ctrl-C was pressed. Without its engine, the program would only print errors about undelivered messages. */
export function exitIfInterrupted(): void {
  if (interrupted?.aborted) process.exit(errorWasReported);
}

/** Returns the result of `work`, or fails with the signal's reason as soon as the signal is aborted. */
export function untilAborted<T>(signal: AbortSignal, work: () => Promise<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const abort = () => reject(signal.reason);
    signal.addEventListener("abort", abort);
    work()
      .then(resolve, reject)
      .finally(() => signal.removeEventListener("abort", abort));
  });
}
