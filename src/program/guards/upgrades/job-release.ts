/**
 * Guards a deployment in CI against a release from another commit. A cluster takes its release (its set of versions)
 * from the stack `shared`, which a newer run or a colleague can deploy while the job waits for its approval, or for the
 * health of staging.
 */
import { stepVariable } from "../../../model/ci-step.ts";
import type { SharedFacts } from "../../../model/facts.ts";
import { sharedStack } from "../../names.ts";
import { unpublishedReleases } from "../../plan/guards/upgrades/version-changes.ts";
import type { ClusterPlan } from "../../plan/plan.ts";

/** Returns why the CI job must not deploy; undefined if it can. @param available outputs of the stack `shared` */
export function jobReleaseProblem({ config, shared }: ClusterPlan, available: SharedFacts): string | undefined {
  if (process.env[stepVariable] !== "up") return undefined;
  const names = unpublishedReleases(config, shared, available).map(({ name }) => `"${name}"`);
  if (names.length === 0) return undefined;
  return `stack "${sharedStack}" has another version of release ${names.join(" and ")} than the commit of this run, which was previewed and tested; start a new run`;
}
