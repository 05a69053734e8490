/** Pulumi's mocks replace the engine with a `MockMonitor`. Source: github.com/pulumi/pulumi, v3.279.0: sdk/nodejs/runtime/mocks.ts. */
import * as pulumi from "@pulumi/pulumi";
import { MockMonitor } from "@pulumi/pulumi/runtime/mocks.js";

/** Returns whether a test has called `setMocks`. No resource then reaches an engine. */
export function isMocked(): boolean {
  return pulumi.runtime.getMonitor() instanceof MockMonitor;
}

/** The mocks announce support for hooks, but lack the two calls that register them. Accepted hooks never run. */
export function acceptHooksInMocks(): void {
  if (!isMocked()) return;
  const monitor = pulumi.runtime.getMonitor() as { registerResourceHook?: unknown; registerErrorHook?: unknown };
  const accept = (_request: unknown, answer: (error: null) => void): void => answer(null);
  monitor.registerResourceHook ??= accept;
  monitor.registerErrorHook ??= accept;
}
