/** The known security faults of what a cluster runs, for commands that do not change it. */
import { isDeepStrictEqual } from "node:util";
import type { StackFiles } from "../../config/index.ts";
import { defaultsOf } from "../../facts/defaults/defaults.ts";
import type { Deployed } from "../../facts/facts.ts";
import { runningFaults } from "../../stacks/charts/advisory-warnings.ts";
import { deployedDefaults, keptDefaults } from "../../stacks/charts/kept-defaults.ts";
import { storedCharts } from "../../stacks/charts/stored-charts.ts";
import { type ClusterPlan, checkCluster } from "../../stacks/plan/plan.ts";

/** Returns nothing for a cluster that is not deployed. */
export function knownFaults(stack: string, plan: ClusterPlan, files: StackFiles, deployed: Deployed): string[] {
  if (!deployed.outputs) return [];
  return runningFaults(plan, { plan: deployedPlan(stack, plan, files, deployed), charts: storedCharts(deployed) });
}

/** The state lacks the objects of add-ons that only Git delivers, so their images follow from the deployed release. */
function deployedPlan(stack: string, plan: ClusterPlan, files: StackFiles, deployed: Deployed): ClusterPlan {
  const { release, releaseName } = plan.facts;
  const [defaults, { imageTags, charts } = release] = [deployedDefaults(deployed), deployed.release];
  if (defaults === defaultsOf(plan.facts) && isDeepStrictEqual(imageTags, release.imageTags)) return plan;
  const releases = { ...files.shared.releases, [releaseName]: { ...release, defaults, imageTags, charts } };
  const kept = keptDefaults(plan.config, deployed);
  return checkCluster(stack, { ...files, shared: { ...files.shared, releases } }, { kept }).plan ?? plan;
}
