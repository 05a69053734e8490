/** Connects `up` with the program's backups before an upgrade. */

import { NotConfirmed } from "../../../../cli/confirmations/not-confirmed.ts";
import type { EngineStack } from "../../../../cli/engine/engine.ts";
import type { StackRun } from "../../../../cli/run/stack-run.ts";
import { questionOf } from "../../../../cli/run/up/confirm.ts";
import type { Caller } from "../../../../program/options.ts";

/** Backs up each add-on once in a run, and asks whether to continue after a failure. */
export function upgradeBackupsOf({ context, stack, savedAddons }: StackRun): NonNullable<Caller["upgradeBackups"]> {
  const ask = questionOf(context);
  if (!ask) return { saved: savedAddons };
  return {
    saved: savedAddons,
    async confirm(warnings) {
      if (!(await ask(warnings.map((text) => `${stack}: ${text}`)))) throw new NotConfirmed();
    },
  };
}

/** @throws NotConfirmed if the user has stopped the program, which the engine reports like any other failure */
export async function withUpgradeBackups<T>(run: StackRun, stack: EngineStack, deploy: () => Promise<T>): Promise<T> {
  const { saved, confirm } = upgradeBackupsOf(run);
  let answer: unknown;
  const remember = (error: unknown): never => {
    answer = error;
    throw error;
  };
  stack.caller.upgradeBackups = { saved, confirm: confirm && ((warnings) => confirm(warnings).catch(remember)) };
  try {
    return await deploy();
  } catch (error) {
    throw answer ?? error;
  } finally {
    delete stack.caller.upgradeBackups;
  }
}
