/**
 * Waits until Pulumi's engine has saved a component's outputs in the state. The engine answers the SDK's call after it
 * has written the checkpoint, but `registerOutputs` doesn't return that answer, so this file wraps the call.
 * Delete this file when `registerOutputs` returns a promise.
 * Source: github.com/pulumi/pulumi, v3.280.0: pkg/resource/deploy/step_executor.go (`executeRegisterResourceOutputs`).
 */
import * as pulumi from "@pulumi/pulumi";

interface Monitor {
  registerResourceOutputs(request: { getUrn(): string }, answer: (...result: unknown[]) => void): void;
}

/**
 * Resolves once the outputs are stored. Call it before `registerOutputs`. It also resolves if the call fails, which the
 * SDK reports.
 */
export function whenOutputsRegistered(urn: string): Promise<void> {
  const monitor = pulumi.runtime.getMonitor() as unknown as Monitor;
  const register = monitor.registerResourceOutputs.bind(monitor);
  return new Promise((resolve) => {
    monitor.registerResourceOutputs = (request, answer) =>
      register(request, (...result) => {
        answer(...result);
        if (request.getUrn() === urn) resolve();
      });
  });
}
