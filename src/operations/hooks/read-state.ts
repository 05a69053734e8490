import { setTimeout as sleep } from "node:timers/promises";
import * as pulumi from "@pulumi/pulumi";
import pRetry from "p-retry";
import type { StoredResources } from "../../model/stored-resources.ts";
import { isMocked } from "../sdk-patches/mock-monitor.ts";
import { readStackResources } from "../sdk-patches/stack-resources.ts";

const readAttempts = 5;

const ownStates = new WeakMap<object, Promise<StoredResources>>();

/** Returns the name by which the engine finds a stack of this project. */
export function fullStackName(stack: string): string {
  // Few tests pass an organization to `setMocks`, and the SDK then has none.
  const organization = isMocked() ? "organization" : pulumi.getOrganization();
  return `${organization}/${pulumi.getProject()}/${stack}`;
}

/** Reads the resources of a stack in this project, except those that are about to be deleted. */
export async function readState(stack: string): Promise<StoredResources> {
  const stackName = fullStackName(stack);
  return pRetry(() => readStackResources(stackName), {
    retries: readAttempts - 1,
    minTimeout: 0,
    // The metadata of a state in a file backend is empty for a moment whenever the engine writes a checkpoint.
    shouldRetry: ({ error, attemptNumber }) =>
      String(error).includes("failed to load checkpoint: EOF") && sleep(attemptNumber * 100, true),
  });
}

/** Returns the state of the current stack. It is read once in a run, so that it does not contain the run's changes. */
export function readOwnState(): Promise<StoredResources> {
  const run = pulumi.runtime.getMonitor() ?? {};
  const state = ownStates.get(run) ?? readState(pulumi.getStack());
  ownStates.set(run, state);
  return state;
}
