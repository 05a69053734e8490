/**
 * Ensures that a program only succeeds if all its resources have reached Pulumi's engine. Pulumi has no public way to
 * learn that a call to the engine was lost, or to wait until all registrations have succeeded. This file watches the
 * private `terminated`, and calls the private `waitForRPCs`. Delete this file when the SDK fails such a program before
 * the engine starts to delete, and also one whose resources wait for each other.
 */
import { setTimeout as sleep } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { awaitedLater } from "../../model/observation.ts";
import { deleteNothingAfterErrors } from "./end-of-plan.ts";
import { hideLaterRejections, withoutStackTrace } from "./failed-calls.ts";
import { isOfConnection, lostEngine } from "./lost-engine.ts";
import { isMocked } from "./mock-monitor.ts";
import { forwardQueuedMessages } from "./queued-messages.ts";
import { currentRun, inlineRun, type RunStore } from "./run-store.ts";

/** Time in which all open calls fail once the engine has ended them. */
const callsEndMs = 500;

const stalled =
  "the program cannot finish, because resources wait for each other or for a promise that never resolves; check dependsOn and the inputs of your own resources";

const refusedRuns = new WeakSet<RunStore>();

/** Returns a function that records that a guard has failed this run, after which the engine ends the connection. */
export function refusalNote(): () => void {
  const store = currentRun();
  return () => void refusedRuns.add(store);
}

const waitingRuns = new WeakMap<RunStore, (reason: unknown) => void>();

/** Fails the current {@link registerAllResources} of a run. Returns false if it has none. */
export function endRegistrations(store: RunStore, reason: Error): boolean {
  const end = waitingRuns.get(store);
  end?.(reason);
  return end !== undefined;
}

/**
 * Ensures that a program only succeeds if every resource has reached the engine. When a program succeeds, the engine
 * deletes all resources that it did not register. The SDK also lets a program succeed if a call was lost: it treats a
 * broken connection as the end of the engine, and only checks failed registrations after the engine has started to
 * delete.
 * @throws pulumi.RunError as soon as the connection breaks, a call fails or an output is rejected
 */
export function registerAllResources<T>(build: () => Promise<T>): Promise<T> {
  const store = currentRun();
  return unlessLost(async (lost, end) => {
    waitingRuns.set(store, end);
    const outputs = await Promise.race([build(), lost]);
    // Waits until the engine has answered every call. The types of the SDK do not include this function.
    const { waitForRPCs } = pulumi.runtime as unknown as { waitForRPCs(): Promise<void> };
    await waitForRPCs();
    // Wait one turn of the event loop, because rejections are reported after the microtasks that cause them.
    await new Promise(setImmediate);
    // The user's program can add resources after this has returned.
    deleteNothingAfterErrors();
    return outputs;
  }).finally(() => waitingRuns.delete(store));
}

/**
 * Waits for work that the program must finish.
 * @throws pulumi.RunError as soon as the connection breaks, a call fails, an output is rejected or nothing can continue
 */
export async function unlessLost<T>(
  work: (lost: Promise<never>, end: (reason: unknown) => void) => Promise<T>,
): Promise<T> {
  const store = currentRun();
  const { promise: lost, reject } = Promise.withResolvers<never>();
  awaitedLater(lost);
  const end = (reason: unknown) => {
    // Resources that depend on a failed call are never registered, and the program and the SDK would wait for them.
    abandonRegistrations(store);
    reject(reason);
  };
  // With mocks, the process belongs to the test runner.
  const isOwnProcess = !inlineRun() && !isMocked();
  // The engine also ends all calls after a failed step, and the program cannot tell that from a broken connection.
  const lostMessage = (): string =>
    refusedRuns.has(store) && isOwnProcess
      ? "a refused run cannot continue"
      : `${lostEngine}; not all resources were registered; unless another error is the cause, run the command again`;
  const lose = (): void => {
    if (isOwnProcess) forwardQueuedMessages();
    end(new pulumi.RunError(lostMessage()));
  };
  const note = (reason: unknown) => {
    if (currentRun() !== store) return;
    end(withoutStackTrace(reason, isOfConnection(reason) ? lostMessage() : undefined));
    if (isOwnProcess) hideLaterRejections();
  };
  const forget = watchTermination(store, lose);
  process.prependListener("unhandledRejection", note);
  // The SDK reports success to the engine when the process has nothing left to do, even if resources still wait, so
  // fail first.
  const stall = (): void => end(new pulumi.RunError(stalled));
  if (isOwnProcess) process.once("beforeExit", stall);
  try {
    return await Promise.race([work(lost, end), lost]);
  } catch (error) {
    // Wait until all open calls have failed: each makes the SDK close its connection, even the new connection that
    // would report this error.
    if (store.terminated && !inlineRun()) await sleep(callsEndMs);
    throw error;
  } finally {
    // In its own process, calls of the program can still fail after it has ended, so the listener stays.
    if (!isOwnProcess) process.off("unhandledRejection", note);
    process.off("beforeExit", stall);
    if (!isOwnProcess || !store.terminated) forget();
  }
}

/** Allows a failed program to end although some of its resources will never be registered. */
export function abandonRegistrations(store: RunStore = currentRun()): void {
  if (store.settings) store.settings.rpcDone = Promise.resolve();
}

/** Calls back when the SDK records that a call failed because of the connection. Returns a function that stops this. */
function watchTermination(store: RunStore, onTermination: () => void): () => void {
  let terminated = store.terminated ?? false;
  Object.defineProperty(store, "terminated", {
    configurable: true,
    enumerable: true,
    get: () => terminated,
    set(value: boolean) {
      terminated = value;
      if (value) onTermination();
    },
  });
  return () => {
    delete store.terminated;
    store.terminated = terminated;
  };
}
