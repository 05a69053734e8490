/**
 * Keeps an inline program open for work that can still fail it. Pulumi has no public way to fail an inline program that
 * has already returned. Its `rpcKeepAlive` can only delay the end, so this file changes the private promise `rpcDone`.
 * Delete this file when the SDK accepts a promise that a program must wait for, and fails the program if it rejects.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { inlineRun } from "./run-store.ts";

interface Hold {
  release(): void;
  /** Returns whether the engine would report the reason of {@link fail}. */
  canFail(): boolean;
  /** Fails the program, even if it has already returned. */
  fail(reason: unknown): void;
}

/**
 * Keeps a program of the Automation API from ending while work continues that it does not await. The engine would begin
 * to delete the resources that are not registered yet. A program in its own process needs no hold: the process continues
 * until its work ends, and an unhandled rejection makes it fail.
 */
export function holdProgram(): Hold {
  const settings = inlineRun()?.settings;
  if (!settings) return { release() {}, canFail: () => false, fail() {} };
  const { promise: held, resolve, reject } = Promise.withResolvers<void>();
  // It can fail before the calls ahead of it have ended. The SDK then still gets its rejection.
  held.catch(() => {});
  const hold = (): void => {
    settings.rpcDone = settings.rpcDone.then(() => held);
  };
  const failReturned = async (reason: unknown): Promise<void> => {
    // The SDK now waits for the hold. After its failure, the SDK waits once more, to close its connections.
    await nextTurn();
    settings.rpcDone.catch(() => {});
    settings.rpcDone = Promise.resolve();
    reject(reason);
  };
  hold();
  const stack = pulumi.runtime.getStackResource() as unknown as { outputs: { promise(): Promise<unknown> } };
  let isReleased = false;
  let hasFailed = false;
  stack.outputs.promise().catch(() => (hasFailed = true));
  return {
    canFail: () => !isReleased && !hasFailed,
    release() {
      isReleased = true;
      resolve();
    },
    fail(reason) {
      if (isReleased) return;
      // A lost connection has emptied the list of open calls.
      hold();
      // If the program fails itself, the SDK only has to finish its calls. `apply` would handle rejections
      // that Node.js has already reported, which prints a warning.
      stack.outputs.promise().then(
        () => failReturned(reason),
        () => resolve(),
      );
    },
  };
}
