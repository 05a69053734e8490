/** Chooses the keys of a new recovery file. */

import type { Engine } from "../../../../cli/engine/engine.ts";
import { outputsIn } from "../../../../cli/state/format.ts";
import { keysText } from "../../../../config/public-keys.ts";
import { sharedStack } from "../../../../program/names.ts";
import { historyIn, type KeySettings, retiredProblem } from "../../operations/retired-keys.ts";
import type { States } from "./backend-states.ts";
import { choicesOf } from "./coverage.ts";

export interface Recipients {
  /** A result of `keysText`. */
  publicKey: string;
  /** @default they are those of the stack files */
  warning?: string;
}

/**
 * Returns the keys of the stack files, so that a new key works before it is deployed. In place of a retired one, returns
 * the deployed keys of the site.
 * @throws Error if a key is retired, and the site has no deployed ones
 */
export function recipientsOf(engine: Engine, states: States, wanted: KeySettings): Recipients {
  const historyOf = (stack: string) => historyIn(outputsIn(states[stack] ?? {}));
  // A single cluster can leave the site's key for its own.
  const stacks = choicesOf(engine).site ? [sharedStack] : Object.keys(states);
  const problem = retiredProblem(
    stacks.flatMap((stack) => historyOf(stack).retired),
    wanted,
  );
  if (!problem) return { publicKey: keysText(wanted.publicKey) };
  const { deployed } = historyOf(sharedStack);
  if (deployed.length === 0) throw new Error(problem);
  return { publicKey: keysText(deployed), warning: `the recovery file uses the deployed key, because ${problem}` };
}
