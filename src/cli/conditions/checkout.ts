/**
 * Applies the guards against outdated Git checkouts to commands that change a cluster or its state without the program.
 */
import { storedCheckout } from "../../model/checkout.ts";
import { reasonsIn } from "../../model/guards.ts";
import type { Verdict } from "../../model/verdict.ts";
import { type CheckoutComparison, compareCheckout } from "../../program/guards/checkout/older-checkout.ts";
import type { EngineStack } from "../engine/engine.ts";
import { storedIn } from "../state/format.ts";
import { RefusedError } from "./condition-reader.ts";

type OpenedStack = Pick<EngineStack, "name" | "engine" | "opened">;

/** Returns undefined if the state records no checkout. */
export async function compareWithState(
  { name, engine, opened }: OpenedStack,
  isRecovery = false,
): Promise<CheckoutComparison | undefined> {
  const stored = storedCheckout(storedIn(opened));
  return stored && compareCheckout(name, engine.folders.project, stored, { isRecovery, git: engine.settings.git });
}

export async function checkoutVerdicts(stack: OpenedStack, isRecovery = false): Promise<Verdict[]> {
  return (await compareWithState(stack, isRecovery))?.verdicts ?? [];
}

/** @throws RefusedError if the stack was deployed with a newer Orrery or, except in a recovery, from newer files */
export async function requireCurrent(stack: OpenedStack | undefined, isRecovery = false): Promise<void> {
  const problems = stack && reasonsIn(await checkoutVerdicts(stack, isRecovery));
  if (problems) throw new RefusedError(problems);
}
