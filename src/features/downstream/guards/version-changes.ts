import type { Release } from "../../../config/index.ts";
import type { Problem } from "../../../config/problems.ts";
import type { Versions } from "../../../model/facts.ts";
import { parts, stepProblem } from "../../../program/plan/guards/upgrades/version-changes.ts";

export function downstreamVersionProblems(
  name: string,
  path: string,
  releaseName: string,
  before: Versions | undefined,
  next: Release,
): Problem[] {
  if (!before) return [];
  return (["talos", "kubernetes"] as const).flatMap((part): Problem[] => {
    const between = "upgrade it to a release between them first";
    const problem = stepProblem(name, part, before[part], next[part], between);
    return problem ? [{ ...problem, path, value: `${releaseName}, with ${parts[part]} ${next[part]}` }] : [];
  });
}
