/** Decides which clusters CI deploys before and after an approval. Pure functions. */
import type { ClusterConfig } from "../../config/cluster.ts";
import { suggestion } from "../../config/suggest.ts";
import { StepError } from "./github.ts";

export type Stages = Record<"staging" | "production", string[]>;

export type StageSettings = Pick<ClusterConfig, "purpose" | "after">;

/** Every cluster is production unless its settings clearly say otherwise, so that a typo does not skip an approval. */
export function stagesOf(clusters: Record<string, StageSettings>): Stages {
  const isStaging = (stack: string, waiting: string[] = []): boolean => {
    if (waiting.includes(stack)) return false;
    const { purpose = "", after } = clusters[stack] ?? {};
    return (
      /^(staging|development|dev|test|testing)$/i.test(purpose.trim()) &&
      (after === undefined || isStaging(after, [...waiting, stack]))
    );
  };
  const stacks = Object.keys(clusters);
  return {
    staging: stacks.filter((stack) => isStaging(stack)),
    production: stacks.filter((stack) => !isStaging(stack)),
  };
}

/**
 * Returns the production clusters that a promotion names, or all of them if the input is blank.
 * @param input names, separated by spaces or commas
 * @throws StepError for the first name that is not a production cluster
 */
export function promotedClusters({ staging, production }: Stages, input: string): string[] {
  if (input.trim() === "") return production;
  // An input of only commas must not select all clusters.
  const names = input.match(/[^\s,]+/g) ?? [input];
  const wrong = names.find((name) => !production.includes(name));
  if (wrong === undefined) return [...new Set(names)];
  const problem = staging.includes(wrong)
    ? "is a staging cluster, which every run deploys"
    : "is not a production cluster";
  const allowed = production.length > 0 ? `available: ${production.join(", ")}` : "the site has no production cluster";
  const hint = staging.includes(wrong) ? undefined : suggestion(wrong, production);
  throw new StepError(`clusters: ${JSON.stringify(wrong)} ${problem}; ${allowed}${hint ? `; ${hint}` : ""}`);
}
