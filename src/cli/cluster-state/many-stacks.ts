/** Reads the states of several stacks. */

import { existsSync, readdirSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { awaitedLater, observe } from "../../model/observation.ts";
import { sharedStack } from "../../program/names.ts";
import type { Engine } from "../engine/engine.ts";
import { clusterFiles } from "./cluster-files.ts";
import { ClusterState } from "./cluster-state.ts";
import { runSteps } from "./schedule.ts";

interface Limits {
  /** @default none */
  limit?: Promise<never>;
  /** Is called if the secrets of a stack cannot be read. Its state is then returned without them. @default that is an error */
  withoutSecrets?: (stack: string, error: unknown) => void;
}

/** Number of states that are read at the same time. */
const parallel = 4;

/** Rejects when the time is over, and does not keep the process alive. */
export function timeLimit(seconds: number | undefined): Promise<never> {
  if (seconds === undefined) return new Promise(() => {});
  const limit = sleep(seconds * 1000, undefined, { ref: false }).then(() => {
    throw new Error(`no answer in ${seconds} seconds`);
  });
  awaitedLater(limit);
  return limit;
}

/** Returns the cluster stacks in the backend. If that fails, warns and returns the stacks with a saved talosconfig. */
export async function listStacks(
  engine: Engine,
  limit: Promise<never>,
  log: (line: string) => void = (line) => void process.stderr.write(`${line}\n`),
): Promise<string[]> {
  const { folders } = engine;
  const listed = await observe(() => Promise.race([limit, engine.stackNames()]));
  if (!listed.isKnown)
    log(`warning: cannot list the stacks, so a cluster without a stack file can be missed: ${listed.reason}`);
  const names = listed.isKnown
    ? listed.value
    : readdirSync(folders.root).filter((name) => existsSync(clusterFiles(folders, name).talosconfig));
  return names.filter((name) => name !== sharedStack);
}

/**
 * Returns the states in the order of the stacks, and saves their credentials. A stack that cannot be read does not stop
 * the others. A stack without a cluster has neither a state nor an error.
 */
export async function readClusterStates(
  engine: Engine,
  stacks: string[],
  { limit = timeLimit(undefined), withoutSecrets }: Limits = {},
): Promise<Map<string, { clusterState?: ClusterState; error?: unknown }>> {
  const results = new Map(stacks.map((name) => [name, {}]));
  let isOver = false;
  // biome-ignore lint/plugin: the limit is a timer, and `inTime` throws its error
  limit.catch(() => {
    isOver = true;
  });
  const inTime = <T>(work: () => Promise<T>) => (isOver ? limit : Promise.race([limit, work()]));
  const read = async (name: string): Promise<ClusterState | undefined> => {
    const stack = await inTime(() => engine.open(name));
    if (!stack || stack.deployed.clusterNames.length === 0) return undefined;
    try {
      const clusterState = await inTime(() => ClusterState.read(stack));
      await inTime(() => clusterState.saveCredentials());
      return clusterState;
    } catch (error) {
      if (!withoutSecrets) throw error;
      withoutSecrets(name, error);
      return new ClusterState(stack, stack.opened);
    }
  };
  const store = async (name: string) => {
    const result = await read(name).then(
      (clusterState) => ({ clusterState }),
      (error: unknown) => ({ error }),
    );
    results.set(name, result);
    return true;
  };
  await runSteps([stacks], parallel, store, () => {});
  return results;
}
