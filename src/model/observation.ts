import { messageOf } from "./message.ts";

/** The answer of a running system, or why it is unknown. "Unknown" never permits a destructive step. */
export type Observation<T> = { isKnown: true; value: T } | Unknown;

/** A request that has failed. */
export interface Unknown {
  isKnown: false;
  reason: string;
  /** The error of the request. As in an `Error`, it is not enumerable, so a tool's output never ends up in JSON. */
  cause?: unknown;
}

export function known<T>(value: T): Observation<T> {
  return { isKnown: true, value };
}

/** Asks a running system. A failed request means "unknown", never "absent". */
export async function observe<T>(ask: () => Promise<T>): Promise<Observation<T>> {
  try {
    return known(await ask());
  } catch (error) {
    const unknown: Unknown = { isKnown: false, reason: messageOf(error) };
    return Object.defineProperty(unknown, "cause", { value: error });
  }
}

/** Returns the error to throw if a decision needs an answer that is missing. */
export function errorBehind({ cause, reason }: Unknown): unknown {
  return cause ?? new Error(reason);
}

/**
 * Returns the answer to a request that only adds detail to a message, or undefined if the request fails.
 * The message must be shown, and be true, without it. If the answer decides anything, use {@link observe}.
 */
export function optionalDetail<T>(request: Promise<T>): Promise<T | undefined> {
  return request.catch(() => undefined);
}

/** Waits for a step whose failure is harmless, because it only saves time or a later step repeats it. */
export async function bestEffort(step: Promise<unknown>): Promise<void> {
  await step.catch(() => {});
}

/** Keeps a promise from ending the process with an unhandled rejection, until other code awaits it and gets the error. */
export function awaitedLater(promise: Promise<unknown> | undefined): void {
  promise?.catch(() => {});
}
