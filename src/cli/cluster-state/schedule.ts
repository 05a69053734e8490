import { mapConcurrently } from "../../model/worker-pool.ts";
import { sharedStack } from "../../program/names.ts";
import type { Verb } from "../command-line/arguments.ts";

/** Order of an operation: the steps run one at a time, the stacks of a step in parallel. */
export type Steps = string[][];

/** Returns `shared` before all clusters, or after them if they are destroyed. */
export function orderOf(verb: Verb, stacks: string[]): Steps {
  if (verb === "status") return [stacks];
  const clusters = stacks.filter((stack) => stack !== sharedStack).sort();
  const steps = [clusters, stacks.filter((stack) => stack === sharedStack)].filter((step) => step.length > 0);
  return verb === "destroy" ? steps : steps.reverse();
}

/**
 * Processes stacks in steps, at most `parallel` at the same time. If a stack fails, the other stacks of its step
 * continue, and later steps are skipped.
 * @param work returns false if the stack failed; it must not throw
 * @param skip is called for every skipped stack, with the failed stacks
 * @param waitsFor returns the stacks of the same step that must have finished first, without cycles
 */
export async function runSteps(
  steps: Steps,
  parallel: number,
  work: (stack: string) => Promise<boolean>,
  skip: (stack: string, because: string[]) => void,
  waitsFor: (stack: string) => string[] = () => [],
): Promise<void> {
  const failed: string[] = [];
  for (const step of steps) {
    if (failed.length > 0) {
      for (const stack of step) skip(stack, failed);
      continue;
    }
    const waiting = [...step];
    const started = new Map<string, Promise<boolean>>();
    const queue = function* () {
      while (waiting.length > 0) {
        const index = waiting.findIndex((stack) => !waitsFor(stack).some((other) => waiting.includes(other)));
        yield* waiting.splice(index, 1);
      }
    };
    const run = async (stack: string) => {
      await Promise.all(waitsFor(stack).map((other) => started.get(other)));
      return work(stack);
    };
    await mapConcurrently(queue(), Math.min(parallel, step.length), async (stack) => {
      started.set(stack, run(stack));
      if (!(await started.get(stack))) failed.push(stack);
    });
  }
}
