/**
 * Reports a failed call of the program, such as a function of a provider, once and without a stack trace.
 * Pulumi has no public way to set how a rejected output is reported. It prints a stack trace, and repeats the error
 * for the outputs that depend on it.
 * Delete this file when the SDK reports such a failure once, as a message.
 * Upstream: https://github.com/pulumi/pulumi/issues/8236
 */
import { RunError, runtime } from "@pulumi/pulumi";
import { messageOf } from "../../model/message.ts";
import { awaitedLater } from "../../model/observation.ts";
import { withSourcePositions } from "../../util/source-positions.ts";
import { hideStatusCode, isOfConnection } from "./lost-engine.ts";

/** Turns an error into one that Pulumi reports as a message. Programming errors keep their stack trace. */
export function withoutStackTrace(reason: unknown, message = causeOf(reason)): unknown {
  if (!(reason instanceof Error) || [TypeError, ReferenceError, RangeError].some((type) => reason instanceof type)) {
    return withSourcePositions(reason);
  }
  if (!isOfConnection(reason)) hideStatusCode(reason);
  // Pulumi reports each error object once, and has already got this one if it was an unhandled rejection.
  return Object.assign(reason, new RunError(message), { message });
}

/** Returns the message without the prefixes that the SDK adds for each resource that a rejected output has reached. */
function causeOf(reason: unknown): string {
  return messageOf(reason).replace(/^(error serializing property "[^"]*": )+/, "");
}

/**
 * Keeps an error from being printed twice. Call it before an inline program (one that the Automation API runs) throws.
 * The engine reports the error, and the SDK would log it again, because two private promises of the stack's outputs
 * reject.
 * @param others further promises that reject with the error
 */
export function reportOnce(...others: Promise<unknown>[]): void {
  const stack = runtime.getStackResource() as { outputs?: Partial<Record<"isKnown" | "isSecret", Promise<unknown>>> };
  for (const rejected of [stack?.outputs?.isKnown, stack?.outputs?.isSecret, ...others]) awaitedLater(rejected);
}

/**
 * Hides all further unhandled rejections of a process whose program has failed. One cause usually rejects many outputs,
 * such as the configurations of all nodes.
 */
export function hideLaterRejections(): void {
  process.removeAllListeners("unhandledRejection");
  process.on("unhandledRejection", () => {});
}
