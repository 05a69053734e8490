import type { PlanGuards } from "../../../program/guards/guard-context.ts";
import type { RunSteps } from "../../../program/run-steps.ts";
import { gitHooks } from "../delivery/left-in-git.ts";
import { checkRepositoryMove } from "./repository-move.ts";

const planGuards = {
  "repository-move": ({ run, plan, deployed }) =>
    run.caller.checksRepository || run.mode.kind === "recover" ? [] : checkRepositoryMove(plan, deployed),
} satisfies PlanGuards;

export default { guards: planGuards, addonHooks: gitHooks } satisfies RunSteps;
