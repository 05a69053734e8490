/**
 * Keeps an inline program (one that Pulumi's Automation API runs in this process) open for work that can still fail it.
 * Pulumi has no public way to fail an inline program that has already returned. Its `rpcKeepAlive` can only delay the
 * end, so this file changes the private promise `rpcDone`. Delete this file when the SDK accepts a promise that a
 * program must wait for, and fails the program if it rejects.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { awaitedLater } from "../../model/observation.ts";
import { hideStatusCode } from "./lost-engine.ts";
import { inlineRun, type RunStore } from "./run-store.ts";

type Settings = NonNullable<RunStore["settings"]>;

interface Hold {
  /** Allows the program to end. The SDK still waits for its other open calls to the engine. */
  release(): void;
  /** Returns whether {@link fail} would still be reported, which is false once the program has thrown. */
  canFail(): boolean;
  /** Returns whether the program's outputs are still pending. {@link fail} can't interrupt the SDK's wait for them. */
  awaitsOutputs(): boolean;
  /** Fails the program, even if it has already returned, or waits for calls that never end. The first reason counts. */
  fail(reason: unknown): void;
}

const holds = new WeakMap<RunStore, Hold>();

/** Returns the result of {@link holdProgram} for a run, if it was called. */
export function holdOf(store: RunStore): Hold | undefined {
  return holds.get(store);
}

/**
 * Keeps a program of the Automation API from ending while work continues that it does not await. The engine would begin
 * to delete the resources that are not registered yet. A program in its own process needs no hold: the process continues
 * until its work ends, and an unhandled rejection makes it fail.
 */
export function holdProgram(): Hold {
  const store = inlineRun();
  const settings = store?.settings;
  if (!store || !settings) return { release() {}, canFail: () => false, awaitsOutputs: () => false, fail() {} };
  const waits = controlWaits(settings);
  const release = openCall(settings);
  const stack = pulumi.runtime.getStackResource() as unknown as { outputs: { promise(): Promise<unknown> } };
  // `apply` would handle rejections that Node.js has already reported, which prints a warning.
  // biome-ignore lint/plugin: the SDK reports the error of the program
  const hasReturned = stack.outputs.promise().then(
    () => true,
    () => false,
  );
  let returned: boolean | undefined;
  void hasReturned.then((value) => (returned = value));
  let isFailing = false;

  const hold: Hold = {
    release,
    canFail: () => returned !== false,
    awaitsOutputs: () => returned === undefined,
    async fail(reason) {
      hideStatusCode(reason);
      if (isFailing) return;
      isFailing = true;
      // Block the SDK's wait itself: the hold may have been released, and a failed call empties the list of open calls,
      // even after this line.
      const unblock = waits.block();
      if (await hasReturned) {
        // After this turn, the SDK waits for the open calls.
        await nextTurn();
        waits.interrupt(reason);
      }
      // If the program has failed by itself, the SDK only has to finish its calls.
      release();
      unblock();
    },
  };
  holds.set(store, hold);
  return hold;
}

/** Adds a call that the SDK waits for, and returns the function that ends it. */
function openCall(settings: Settings): () => void {
  const { promise, resolve } = Promise.withResolvers<void>();
  settings.rpcDone = settings.rpcDone.then(() => promise);
  return resolve;
}

/** Controls the SDK's wait for the open calls. When that wait ends, the engine begins to delete. */
interface Waits {
  /** Keeps each wait from ending, whatever happens to the open calls. Returns the function that lifts this. */
  block(): () => void;
  /** Rejects each wait, including one that has already begun. */
  interrupt(reason: unknown): void;
}

function controlWaits(settings: Settings): Waits {
  const { promise: interruption, reject } = Promise.withResolvers<never>();
  let calls = settings.rpcDone;
  let barrier = Promise.resolve();
  const set = (value: Promise<unknown>): void => {
    calls = Promise.race([Promise.all([value, barrier]), interruption]);
    awaitedLater(calls);
  };
  Object.defineProperty(settings, "rpcDone", { configurable: true, get: () => calls, set });
  return {
    block() {
      const { promise, resolve } = Promise.withResolvers<void>();
      barrier = promise;
      set(calls);
      return resolve;
    },
    interrupt(reason) {
      // After the rejection, the SDK waits once more, to close its connections.
      Object.defineProperty(settings, "rpcDone", { value: Promise.resolve(), writable: true });
      reject(reason);
    },
  };
}
