import * as pulumi from "@pulumi/pulumi";
import { withProgramHints } from "../../config/program-hints.ts";

/** Runs whose cluster has arguments, by their root resources. */
const withArguments = new WeakSet<object>();

/** Changes the hints of this run, so that they name the user's program instead of a stack file. */
export function useProgramHints(): void {
  withArguments.add(pulumi.runtime.getStackResource() ?? {});
}

/** Returns a function that adapts the hints of a message to this run. Call it outside of hooks, which have no run. */
export function hintsOfRun(): (message: string) => string {
  if (!withArguments.has(pulumi.runtime.getStackResource() ?? {})) return (message) => message;
  const stack = pulumi.getStack();
  return (message) => withProgramHints(message, stack);
}
