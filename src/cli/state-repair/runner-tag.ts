/**
 * Lets a CI job finish the work of a cancelled one, whose lock names a runner that no longer exists. With `--exclusive`,
 * the CI system guarantees that the earlier job has ended. Locks of all other machines are respected.
 */
import { hostname } from "node:os";
import type { EngineStack } from "../engine/engine.ts";
import { breakStaleLocks } from "./locks.ts";

const tag = "orrery:runner";

/** Removes the locks of the runner that has not finished, and records this one. */
export async function takeOver(stack: EngineStack): Promise<void> {
  await breakStaleLocks(stack, await stack.tag(tag));
  await stack.setTag(tag, hostname());
}

/** Removes the record, so that a later lock of a user on this machine is respected. */
export function handBack(stack: EngineStack): Promise<void> {
  return stack.setTag(tag, undefined);
}
