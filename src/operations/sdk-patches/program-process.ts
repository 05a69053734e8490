/**
 * The process that the language host starts for plain `pulumi`. If an SDK changes these details, only the messages after
 * Ctrl-C are worse, so the program does not refuse it.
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
