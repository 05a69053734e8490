/** Combines generators of lists of steps. */
import * as fc from "fast-check";

type Steps<Step> = fc.Arbitrary<Step[]>;

export const all = <Step>(...parts: Steps<Step>[]): Steps<Step> => fc.tuple(...parts).map((each) => each.flat());

export const one = <Step>(...steps: Step[]): Steps<Step> => fc.constantFrom(...steps.map((step) => [step]));

export const weighted = <Step>(...choices: [weight: number, steps: Steps<Step>][]): Steps<Step> =>
  fc.oneof(...choices.map(([weight, arbitrary]) => ({ weight, arbitrary })));

export const maybe = <Step>(steps: Steps<Step>, weight = 1): Steps<Step> =>
  weighted([weight, steps], [1, fc.constant([])]);
