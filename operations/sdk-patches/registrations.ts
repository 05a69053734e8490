/**
 * Source: github.com/pulumi/pulumi, v3.279.0: pkg/resource/deploy/builtins.go (`getResource`), step_generator.go
 * (`refreshMode`), step_executor.go (`pendingNews`).
 */
import * as pulumi from "@pulumi/pulumi";
import { types } from "../../facts/resource-types.ts";
import { fullTypeOf } from "../../facts/urn.ts";

interface Monitor {
  registerResourceOutputs(request: { getUrn(): string }, answer: (error: null) => void): void;
}

/** Returns whether the engine has taken a step for a resource in this run; undefined if it does not answer. */
export function isRegistered(urn: string): Promise<boolean | undefined> {
  return pulumi.runtime.invoke("pulumi:pulumi:getResource", { urn }).then(
    () => true,
    (error: unknown) => (String(error).includes("unknown resource") ? false : undefined),
  );
}

/**
 * `refresh --run-program` takes no step for a component that depends on a vanished resource, and then fails when it gets
 * the component's outputs. With this patch, such a component keeps its stored outputs.
 */
export function omitOutputsOfSkipped(): void {
  const monitor = pulumi.runtime.getMonitor() as Partial<Monitor> | undefined;
  const register = monitor?.registerResourceOutputs?.bind(monitor);
  if (!monitor || !register) return;
  monitor.registerResourceOutputs = (request, answer) => {
    if (fullTypeOf(request.getUrn()) === types.stack) return register(request, answer);
    void isRegistered(request.getUrn()).then((hasStep) => {
      // The SDK closes its client when the engine has ended.
      if (hasStep === false || pulumi.runtime.getMonitor() !== monitor) answer(null);
      else register(request, answer);
    });
  };
}
