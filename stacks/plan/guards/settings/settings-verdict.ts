/** Turns the problems of a cluster's stack file into verdicts. */
import { ConfigError, clusterKey, locate, type Problem, stackFileName } from "../../../../config/index.ts";
import { decided, type GuardName } from "../../../../model/guards.ts";
import { allowed, refused, type Verdict } from "../../../../model/verdict.ts";

/** @param problems with paths that are relative to `orrery:cluster` */
export function settingsVerdict(stack: string, problems: Problem[]): Verdict {
  if (problems.length === 0) return allowed;
  return refused(new ConfigError(locate(problems, stackFileName(stack), clusterKey)).message);
}

/** Records which guard has found a problem. Planning reports these problems together with invalid settings. */
export class SettingsGuards {
  readonly guardOf = new Map<Problem, GuardName>();
  private readonly stack: string;

  constructor(stack: string) {
    this.stack = stack;
  }

  readonly by = (guard: GuardName<"settings">, problems: Problem[]): Problem[] => {
    decided(guard, settingsVerdict(this.stack, problems));
    for (const problem of problems) this.guardOf.set(problem, guard);
    return problems;
  };
}
