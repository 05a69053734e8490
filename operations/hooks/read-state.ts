import * as pulumi from "@pulumi/pulumi";

/** Resources in the state of a stack, by URN. Outputs can contain secrets. */
export type State = Record<string, { type: string; outputs: Record<string, unknown> }>;

const ownStates = new WeakMap<object, Promise<State>>();

/**
 * Reads the resources of a stack in this project.
 * Source: github.com/pulumi/pulumi, v3.259.0: pkg/resource/deploy/builtins.go, `readStackResourceOutputs`. It omits
 * resources that are about to be deleted.
 */
export async function readState(stack: string): Promise<State> {
  const stackName = `${pulumi.getOrganization()}/${pulumi.getProject()}/${stack}`;
  const { outputs } = await pulumi.runtime.invoke("pulumi:pulumi:readStackResourceOutputs", { stackName });
  return outputs ?? {};
}

/** Returns the state of the current stack. It is read once in a run, so that it does not contain the run's changes. */
export function readOwnState(): Promise<State> {
  const run = pulumi.runtime.getMonitor() ?? {};
  const state = ownStates.get(run) ?? readState(pulumi.getStack());
  ownStates.set(run, state);
  return state;
}
