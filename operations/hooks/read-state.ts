import { setTimeout as sleep } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import { isMocked } from "../sdk-patches/mock-monitor.ts";
import { readStackResources, type StackResources } from "../sdk-patches/stack-resources.ts";

export type State = StackResources;

const readAttempts = 5;

const ownStates = new WeakMap<object, Promise<State>>();

/** Returns the name by which the engine finds a stack of this project. */
export function fullStackName(stack: string): string {
  // Few tests pass an organization to `setMocks`, and the SDK then has none.
  const organization = isMocked() ? "organization" : pulumi.getOrganization();
  return `${organization}/${pulumi.getProject()}/${stack}`;
}

/** Reads the resources of a stack in this project, except those that are about to be deleted. */
export async function readState(stack: string): Promise<State> {
  const stackName = fullStackName(stack);
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await readStackResources(stackName);
    } catch (error) {
      // The metadata of a state in a file backend is empty for a moment whenever the engine writes a checkpoint.
      if (attempt === readAttempts || !String(error).includes("failed to load checkpoint: EOF")) throw error;
      await sleep(attempt * 100);
    }
  }
}

/** Returns the state of the current stack. It is read once in a run, so that it does not contain the run's changes. */
export function readOwnState(): Promise<State> {
  const run = pulumi.runtime.getMonitor() ?? {};
  const state = ownStates.get(run) ?? readState(pulumi.getStack());
  ownStates.set(run, state);
  return state;
}
