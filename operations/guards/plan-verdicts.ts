/** Collects the verdicts on the plan of a stack, so that one refusal does not hide another. */

import * as pulumi from "@pulumi/pulumi";
import { annotateErrorsIn } from "../../config/annotations.ts";
import { decided, type GuardName, guards, reasonsIn } from "../../model/guards.ts";
import { messageOf } from "../../model/message.ts";
import { errorOf, stopsRun, type Verdict } from "../../model/verdict.ts";
import { verdictLog } from "../hooks/guard-hooks.ts";
import { sendReport } from "../hooks/hooks.ts";
import { type PassedRefusal, passedRefusals } from "../hooks/passed-refusals.ts";
import { failAfterPlan } from "../sdk-patches/late-failure.ts";
import { previewsWholeUpdate, rejectUnlessDestroyed, warnOfEarlyEnd } from "./rejection.ts";

/** Limits a refusal to the resources of some add-ons, by the beginnings of their names. Only `--target` notices it. */
export type Narrow = (prefixes: PassedRefusal["prefixes"]) => void;

export class PlanVerdicts {
  private readonly stack: string;
  private readonly refusals: PassedRefusal[] = [];
  private readonly errors: unknown[] = [];
  private readonly report = verdictLog();

  constructor(stack: string) {
    this.stack = stack;
  }

  /** Runs a guard and records its verdict. An error is kept for {@link enforce}, so that the other guards still run. */
  async ask(guard: GuardName, check: (narrow: Narrow) => Verdict | Promise<Verdict>): Promise<void> {
    try {
      let prefixes: PassedRefusal["prefixes"];
      const verdict = decided(
        guard,
        await check((some) => {
          prefixes = some;
        }),
      );
      if (stopsRun(verdict)) this.refusals.push({ ...verdict, guard, prefixes });
      else this.report(verdict);
    } catch (error) {
      this.errors.push(error);
    }
  }

  /**
   * Fails the run for the refusals since the last call. A preview first shows its plan, if that is possible.
   * @param isDestroyRefused whether a destroy must not pass, whichever guard has refused
   */
  async enforce(isDestroyRefused = false): Promise<void> {
    const [refusals, errors] = [this.refusals.splice(0), this.errors.splice(0)];
    const [first] = refusals;
    if (!first && errors.length > 0) throw errors[0];
    if (!first) return;
    const name = `${this.stack}-${first.guard}`;
    const entries = refusals.map(({ guard }) => guards[guard]);
    const stopsEveryRun = isDestroyRefused || errors.length > 0 || entries.some(({ affects }) => !affects);
    const hasPlan =
      pulumi.runtime.isDryRun() && errors.length === 0 && entries.every(({ preview }) => preview !== "ends");
    if (hasPlan && !stopsEveryRun && !(await previewsWholeUpdate(name))) return passedRefusals().add(refusals);

    const reason = hasPlan ? "refused-plan" : undefined;
    for (const { prefixes: _, ...verdict } of refusals)
      sendReport({ kind: "warning", warning: { text: verdict.text, verdict, reason } });
    if (hasPlan || stopsEveryRun) annotateErrorsIn(reasonsIn(refusals));
    if (hasPlan) {
      for (const verdict of refusals) failAfterPlan(errorOf(verdict));
    } else if (stopsEveryRun) {
      warnOfEarlyEnd();
      throw new pulumi.RunError([reasonsIn(refusals), ...errors.map(messageOf)].join("\n"));
    } else {
      await rejectUnlessDestroyed(name, reasonsIn(refusals));
      passedRefusals().add(refusals);
    }
  }
}

/** Like {@link PlanVerdicts}, for a guard that runs alone. */
export async function enforceOnPlan(stack: string, guard: GuardName, verdict: Verdict): Promise<void> {
  const verdicts = new PlanVerdicts(stack);
  await verdicts.ask(guard, () => verdict);
  await verdicts.enforce();
}
