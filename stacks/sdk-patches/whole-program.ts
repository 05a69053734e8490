import * as pulumi from "@pulumi/pulumi";
import { messageOf } from "../../facts/message.ts";
import { lostEngine } from "../names.ts";
import { currentRun, type RunStore } from "./run-store.ts";

/**
 * Ensures that a program only succeeds if every resource has reached the engine. When a program succeeds, the engine
 * deletes all resources that it did not register. The SDK also lets a program succeed if a call was lost: it treats a
 * broken connection as the end of the engine, and only checks failed registrations after the engine has started to
 * delete.
 * @throws pulumi.RunError if the connection broke, or a resource could not be registered
 */
export async function registerAllResources<T>(build: () => Promise<T>): Promise<T> {
  const store = currentRun();
  const { promise: lost, reject } = Promise.withResolvers<never>();
  lost.catch(() => {});
  const lose = () => {
    // Resources that depend on the lost one are never registered, and the SDK would wait for them.
    if (store.settings) store.settings.rpcDone = Promise.resolve();
    reject(new pulumi.RunError(`${lostEngine}; not all resources were registered`));
  };
  const rejections: unknown[] = [];
  const note = (reason: unknown) => {
    if (currentRun() !== store) return;
    rejections.push(reason);
    if (isOfConnection(reason)) lose();
  };
  const forget = watchTermination(store, lose);
  process.on("unhandledRejection", note);
  try {
    const outputs = await Promise.race([build(), lost]);
    // Waits until the engine has answered every call. The types of the SDK do not include this function.
    const { waitForRPCs } = pulumi.runtime as unknown as { waitForRPCs(): Promise<void> };
    await Promise.race([waitForRPCs(), lost]);
    // Rejections are reported after the microtasks that cause them.
    await new Promise(setImmediate);
    if (rejections.length > 0)
      throw new pulumi.RunError(
        `not all resources were registered: ${[...new Set(rejections.map(messageOf))].join("; ")}`,
      );
    return outputs;
  } finally {
    process.off("unhandledRejection", note);
    forget();
  }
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

/** Returns whether an error is UNAVAILABLE or CANCELLED, which the SDK treats as the end of the engine. */
function isOfConnection(reason: unknown): boolean {
  const { code } = (reason ?? {}) as { code?: unknown };
  return code === 14 || code === 1;
}
