/**
 * Detects the process that Pulumi's language host starts for a program under plain `pulumi`. If an SDK changes these
 * details, only the messages after Ctrl-C are worse, so Orrery does not refuse such an SDK.
 * Pulumi has no public way to ask whether a program has its own process, and the exit code is private to its runner.
 * Delete this file when the SDK offers both.
 * Source: github.com/pulumi/pulumi, v3.279.0: sdk/nodejs/cmd/run/index.ts.
 */

/** Exit code with which the language host adds no message of its own. */
export const errorWasReported = 32;

/** Returns whether the language host has started a process. @param script its main file. @default that of this process */
export function isProgramProcess(script = process.argv[1] ?? ""): boolean {
  return /@pulumi[\\/]pulumi[\\/]cmd[\\/]run\b/.test(script);
}
