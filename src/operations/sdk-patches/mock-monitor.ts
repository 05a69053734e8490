/**
 * Detects Pulumi's mocks, which replace the engine with a `MockMonitor`, and makes them accept hooks.
 * Pulumi has no public way to ask whether mocks are set, and its mocks cannot register hooks.
 * Delete this file when the SDK can do both.
 * Source: github.com/pulumi/pulumi, v3.279.0: sdk/nodejs/runtime/mocks.ts.
 * Upstream, for the hooks in .NET: https://github.com/pulumi/pulumi/issues/20874
 */
import * as pulumi from "@pulumi/pulumi";
import { MockMonitor } from "@pulumi/pulumi/runtime/mocks.js";

/** Returns whether a test has called `setMocks`. No resource then reaches an engine. */
export function isMocked(): boolean {
  return pulumi.runtime.getMonitor() instanceof MockMonitor;
}

/**
 * Lets a program with hooks run with mocks.
 * The mocks announce support for hooks, but lack the two calls that register them. Accepted hooks never run.
 */
export function acceptHooksInMocks(): void {
  if (!isMocked()) return;
  const monitor = pulumi.runtime.getMonitor() as { registerResourceHook?: unknown; registerErrorHook?: unknown };
  const accept = (_request: unknown, answer: (error: null) => void): void => answer(null);
  monitor.registerResourceHook ??= accept;
  monitor.registerErrorHook ??= accept;
}
