import { isDeepStrictEqual } from "node:util";
import * as fc from "fast-check";
import { copyDays } from "./copies.ts";
import type { Day } from "./day.ts";
import { conditionDays, days, flagDays, type Step, sharedDays, stormyDays } from "./steps.ts";

/**
 * Returns the day of a run. The same seed and number always give the same day. Every fifth has conditions. Of the others,
 * every third has volumes and changes by others, and the remaining odd ones are stormy.
 */
export async function dayOf(seed: number, run: number): Promise<Step[]> {
  const usual = run % 3 === 0 ? sharedDays : run % 2 === 1 ? stormyDays : days;
  const [day = []] = await fc.sample(run % 5 === 2 ? conditionDays : usual, { seed: seed * 100_003 + run, numRuns: 1 });
  return day;
}

/** Returns a day with Pulumi's flags, or with an older copy of the state. */
export async function pulumiDayOf(seed: number, run: number, kind: "flags" | "copy"): Promise<Step[]> {
  const [day = []] = await fc.sample(kind === "flags" ? flagDays : copyDays, {
    seed: seed * 100_003 + run,
    numRuns: 1,
    unbiased: true,
  });
  return day;
}

/** Finds the shortest day that breaks the same invariant, by removing one step at a time. */
export async function shorten<S>(found: Day<S>, play: (steps: S[]) => Promise<Day<S>>): Promise<Day<S>> {
  let shortest = found;
  for (let index = found.steps.length - 1; index >= 0 && shortest.steps.length > 1; index -= 1) {
    const day = await play(shortest.steps.toSpliced(index, 1));
    if (isSameProblem(day, found)) shortest = day;
  }
  return shortest;
}

/** Returns whether two days break the same invariant, regardless of nodes and values. */
function isSameProblem(one: Day<unknown>, other: Day<unknown>): boolean {
  return one.broken.length > 0 && kindOf(one) === kindOf(other);
}

/** Returns the first broken invariant without names and numbers. */
function kindOf({ broken: [first = ""] }: Day<unknown>): string {
  // A day without one of its steps often meets another, correct refusal, which must not replace the one that was found.
  const parts = first.split(":", first.includes("without a way out") ? 2 : 1);
  return parts.join(":").replace(/\b\w*\d+\w*\b/g, "N");
}

/**
 * Returns whether a day shows a known problem: it breaks the same invariant and contains all steps of the shortest day,
 * in order.
 */
export function isRepetition(day: Day<unknown>, known: Day<unknown>): boolean {
  const rest = [...known.steps];
  for (const step of day.steps) if (isDeepStrictEqual(step, rest[0])) rest.shift();
  return rest.length === 0 && isSameProblem(day, known);
}
