/**
 * Marks a stack whose etcd was restored, and can therefore be older than its state. The mark is a tag with the time of
 * that state, so it is available on every machine, and ends with the next `up` or refresh by any tool.
 */

import type { EngineStack } from "../../../cli/engine/engine.ts";
import { valueAt } from "../../../config/schema-tree.ts";
import { observe } from "../../../model/observation.ts";

const tag = "orrery:restored";

/** Only warns about a failure, because the restore has finished, and the mark only changes the messages of `drift`. */
export async function markRestored(stack: EngineStack, log: (message: string) => void): Promise<void> {
  const marked = await observe(async () => stack.setTag(tag, await stateTime(stack)));
  if (!marked.isKnown)
    log(
      `warning: cannot record the restore, so \`drift\` reports its effects as changes outside of Orrery: ${marked.reason}`,
    );
}

export async function isJustRestored(stack: EngineStack): Promise<boolean> {
  const time = await stack.tag(tag);
  return time !== undefined && time === (await stateTime(stack));
}

async function stateTime({ state }: EngineStack): Promise<string> {
  return String(valueAt(await state.read(), ["deployment", "manifest", "time"]));
}
