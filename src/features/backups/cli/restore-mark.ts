/**
 * Marks a stack whose etcd was restored, and can therefore be older than its state. The mark is a tag with the time of
 * that state, so it is available on every machine, and ends with the next `up` or refresh by any tool.
 */

import type { EngineStack } from "../../../cli/engine/engine.ts";
import { valueAt } from "../../../config/schema-tree.ts";

const tag = "orrery:restored";

export async function markRestored(stack: EngineStack): Promise<void> {
  await stack.setTag(tag, await stateTime(stack));
}

export async function isJustRestored(stack: EngineStack): Promise<boolean> {
  const time = await stack.tag(tag);
  return time !== undefined && time === (await stateTime(stack));
}

async function stateTime({ state }: EngineStack): Promise<string> {
  return String(valueAt(await state.read(), ["deployment", "manifest", "time"]));
}
