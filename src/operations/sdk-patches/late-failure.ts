/**
 * Fails a preview after the engine has planned all steps. A program that throws would hide the deletions, because the
 * engine only plans them for a program that succeeds. However, the engine then waits for the program to end, and an
 * error at that point still fails the run. Pulumi has no public way to fail a preview that still shows its deletions.
 * Delete this file when Pulumi offers such a way, for example if a logged error fails every program only after the
 * plan.
 * Source: github.com/pulumi/pulumi, v3.279.0: pkg/resource/deploy/source_eval.go (`resmon.Cancel`);
 * sdk/nodejs/automation/server.ts (`hasErrors`); sdk/nodejs/cmd/run/index.ts (`beforeExitHandler`).
 */
import * as pulumi from "@pulumi/pulumi";
import { errorWasReported, isProgramProcess } from "./program-process.ts";

/**
 * Logs an error, and fails the run once the engine has finished.
 * An update makes all its changes first, so this cannot refuse one.
 */
export function failAfterPlan(error: string): void {
  void pulumi.log.error(error);
  // When the program has its own process, a logged error does not fail it, so it needs an exit code. Set that only at
  // the exit: if it is set earlier, the preview omits the deletions.
  if (isProgramProcess()) process.off("exit", setExitCode).on("exit", setExitCode);
}

function setExitCode(): void {
  process.exitCode ||= errorWasReported;
}
