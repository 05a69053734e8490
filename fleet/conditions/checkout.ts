/** Applies the guards against older checkouts to commands, which can change a cluster or its state without the program. */
import { storedCheckout } from "../../facts/checkout.ts";
import { reasonsIn } from "../../facts/guards.ts";
import type { Verdict } from "../../facts/verdict.ts";
import { compareCheckout } from "../../stacks/checks/older-checkout.ts";
import type { EngineStack } from "../engine/engine.ts";
import { resourcesOf } from "../state/format.ts";
import { RefusedError } from "./condition-reader.ts";

type OpenedStack = Pick<EngineStack, "name" | "engine" | "opened">;

export async function checkoutVerdicts({ name, engine, opened }: OpenedStack, isRecovery = false): Promise<Verdict[]> {
  const stored = storedCheckout(resourcesOf(opened));
  return stored ? (await compareCheckout(name, engine.folders.project, stored, { isRecovery })).verdicts : [];
}

/** @throws RefusedError if the stack was deployed with a newer Orrery or, except in a recovery, from a newer commit */
export async function requireCurrent(stack: OpenedStack | undefined, isRecovery = false): Promise<void> {
  const problems = stack && reasonsIn(await checkoutVerdicts(stack, isRecovery));
  if (problems) throw new RefusedError(problems);
}
