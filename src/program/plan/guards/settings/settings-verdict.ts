/** Turns the problems of a cluster's stack file into findings. */

import { ConfigError, clusterKey, locate, type Problem, stackFileName } from "../../../../config/index.ts";
import { type Finding, refusals } from "../../../../model/findings.ts";
import { decided, type GuardName } from "../../../../model/guards.ts";
import { refusedIf } from "../../../../model/verdict.ts";

/** @param problems with paths that are relative to `orrery:cluster` */
export function settingsRefusal(stack: string, problems: Problem[]): Finding[] {
  if (problems.length === 0) return [];
  return refusals(new ConfigError(locate(problems, stackFileName(stack), clusterKey)).message);
}

/**
 * Remembers which guard (a named safety check) has found each problem. The planning reports these problems together
 * with invalid settings.
 */
export class SettingsGuards {
  readonly guardOf = new Map<Problem, GuardName>();
  private readonly stack: string;

  constructor(stack: string) {
    this.stack = stack;
  }

  readonly by = (guard: GuardName<"settings">, problems: Problem[]): Problem[] => {
    const [refusal] = settingsRefusal(this.stack, problems);
    if (decided(guard, refusedIf(refusal?.text)).kind === "allowed") return [];
    for (const problem of problems) this.guardOf.set(problem, guard);
    return problems;
  };
}
