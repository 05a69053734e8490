/** The guards of `render`. Argo CD and Flux apply a commit without asking the guards of `up`. */

import { join } from "node:path";
import { ConfigError, type Problem } from "../../../../config/problems.ts";
import { askAll, type GuardName, reasonsIn } from "../../../../model/guards.ts";
import { type Refused, stopsRun } from "../../../../model/verdict.ts";
import { decisionsProblem } from "../../../../program/plan/guards/open-decisions.ts";
import { firstLine } from "../../plan/git-repository.ts";
import { harmfulCommitProblems } from "./harmful-commits.ts";
import { deliveryProblem, movedAddonProblem, movedObjectsProblem, removedDataProblem } from "./removed-files.ts";
import { type Commit, renderSteps } from "./render-steps.ts";

type Guards<Name extends GuardName<"render">> = Record<
  Name,
  (commit: Commit & { problems: Problem[] }) => string | undefined
>;

const addonGuards: Guards<"render-delivery" | "render-data" | "render-namespaces"> = {
  "render-delivery": ({ earlier, leaving, plan }) =>
    deliveryProblem(leaving, plan.addons) ?? movedObjectsProblem(earlier, plan.addons),
  "render-data": ({ leaving, plan }) => removedDataProblem(leaving, plan.config, plan.facts),
  "render-namespaces": ({ again, plan }) => movedAddonProblem(again, plan.addons),
};

const commitGuards: Guards<"render-settings" | "render-charts" | "render-decisions" | "render-foreign-files"> = {
  "render-settings": ({ problems }) => (problems.length > 0 ? new ConfigError(problems).message : undefined),
  "render-charts": ({ chartRefusals }) => chartRefusals?.join("\n"),
  "render-decisions": ({ stack, plan }) => decisionsProblem(stack, plan),
  "render-foreign-files": ({ again, folder }) =>
    Object.entries(again)
      .filter(([, text]) => !text.startsWith(firstLine))
      .map(([path]) => `${join(folder, path)} was not created by this command; move it and retry`)
      .join("\n"),
};

/** @throws Error with all refusals. The first one decides whether it is a ConfigError, which has another exit code */
export function requireHarmless(commit: Commit): void {
  const problems = harmfulCommitProblems(commit.stack, commit.plan, commit.earlier, commit.next, [
    commit.earlier,
    commit.plan.generated,
  ]);
  const refusals = [
    ...askAll(addonGuards, { ...commit, problems }),
    ...renderSteps().flatMap((each) => each.guards?.(commit) ?? []),
    ...askAll(commitGuards, { ...commit, problems }),
  ].filter(stopsRun);
  if (refusals.length === 0) return;
  const isOfSettings = ({ guard }: Refused): boolean => guard === "render-settings";
  const message = reasonsIn([...refusals.filter(isOfSettings), ...refusals]);
  if (refusals[0]?.guard === "render-settings") throw Object.assign(new ConfigError(problems), { message });
  // A list of decisions ends with a line for the stack file.
  throw new Error(`${message}${refusals.at(-1)?.guard === "render-decisions" ? "\n" : ". "}Nothing was written`);
}
