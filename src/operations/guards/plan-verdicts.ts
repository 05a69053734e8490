/**
 * Runs the guards (safety checks) on a stack's plan and collects their verdicts, so one refusal does not hide another.
 */

import * as pulumi from "@pulumi/pulumi";
import { annotateErrorsIn } from "../../config/annotations.ts";
import { meaningOf, type WarningLog } from "../../model/effects.ts";
import { type Conclusion, conclude, type Finding } from "../../model/findings.ts";
import { type GuardName, guards, reasonsIn } from "../../model/guards.ts";
import { messageOf } from "../../model/message.ts";
import { errorOf, stopsRun } from "../../model/verdict.ts";
import { hookLog, sendReport } from "../hooks/hooks.ts";
import { type PassedRefusal, passedRefusals } from "../hooks/passed-refusals.ts";
import { waitsForStep } from "../hooks/strict-preview.ts";
import { failAfterPlan } from "../sdk-patches/late-failure.ts";
import { previewsWholeUpdate, rejectUnlessDestroyed, warnOfEarlyEnd } from "./rejection.ts";

export class PlanVerdicts {
  private readonly stack: string;
  private readonly refusals: PassedRefusal[] = [];
  private readonly errors: unknown[] = [];
  private readonly isPreview: boolean;
  private readonly warn: WarningLog;

  constructor(stack: string, { isPreview = pulumi.runtime.isDryRun(), warn = hookLog("warn") } = {}) {
    this.stack = stack;
    this.isPreview = isPreview;
    this.warn = warn;
  }

  /** Runs a guard and records its verdict. An error is kept for {@link enforce}, so that the other guards still run. */
  async ask(guard: GuardName, check: () => Finding[] | Promise<Finding[]>): Promise<void> {
    try {
      const findings = await check();
      for (const { kind, text, effects, allowedBy } of findings)
        if (kind === "warning" && !allowedBy) this.warn(text, effects && { effects });
      for (const conclusion of conclude(guard, findings, this.isPreview)) this.record(guard, conclusion);
    } catch (error) {
      this.errors.push(error);
    }
  }

  private record(guard: GuardName, { verdict, causes }: Conclusion): void {
    if (verdict.kind === "allowed") return;
    const isLimited = causes.every(({ prefixes }) => prefixes);
    const prefixes = isLimited ? causes.flatMap((each) => each.prefixes ?? []) : undefined;
    if (stopsRun(verdict) && !(this.isPreview && guards[guard].preview === "warns")) {
      this.refusals.push({ ...verdict, guard, prefixes });
    } else {
      if (stopsRun(verdict) && waitsForStep(guard)) passedRefusals().add([{ ...verdict, guard, prefixes }]);
      const effects = [meaningOf(verdict), ...causes].flatMap((each) => each.effects ?? []);
      this.warn(verdict.text, { verdict, effects: [...new Set(effects)] });
    }
  }

  /**
   * Fails the run if a guard has refused since the last call. If possible, a preview first shows its planned changes. A
   * destroy or an update with `--target` continues if each refusal names the steps that it `affects`: hooks then refuse
   * only those steps (see `passed-refusals.ts`).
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
export async function enforceOnPlan(stack: string, guard: GuardName, findings: Finding[]): Promise<void> {
  const verdicts = new PlanVerdicts(stack);
  await verdicts.ask(guard, () => findings);
  await verdicts.enforce();
}
