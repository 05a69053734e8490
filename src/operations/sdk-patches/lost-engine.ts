/**
 * Defines and recognizes the error for a broken connection between a program and Pulumi's engine. Pulumi has no public
 * error for that.
 * Delete this file when the SDK itself fails such a program, together with whole-program.ts and language-server.ts.
 */
import { failureMessage } from "../../model/reports.ts";

/** Start of the error message of a program that has lost its engine. */
export const lostEngine: string = failureMessage(
  "lost-engine",
  "the connection between the program and the engine broke",
);

/** Returns whether the SDK treats an error as the end of the engine. It only checks for UNAVAILABLE and CANCELLED. */
export function hasConnectionCode(reason: unknown): boolean {
  const { code } = (reason ?? {}) as { code?: unknown };
  return code === 14 || code === 1;
}

/** Returns whether an error is really a lost gRPC connection, and not a command whose exit code is also 1. */
export function isOfConnection(reason: unknown): boolean {
  return hasConnectionCode(reason) && "metadata" in (reason as object);
}

/**
 * Removes a misleading `code` from an error. The SDK reports success, and the engine deletes resources, if a program
 * fails with the `code` of a lost connection. A command that exits with 1 has that code too. The error is changed in
 * place, because it can also reject the program's outputs.
 */
export function hideStatusCode(reason: unknown): void {
  if (hasConnectionCode(reason)) Reflect.defineProperty(reason as object, "code", { value: undefined });
}
