/** Lists a cluster's known vulnerabilities and unsupported versions, for read-only commands. */

import { isDeepStrictEqual } from "node:util";
import type { StackFiles } from "../../config/index.ts";
import { defaultsOf } from "../../model/defaults/defaults.ts";
import type { Deployed } from "../../model/facts.ts";
import type { AddonState } from "../../operations/observed/platform/types.ts";
import { runningFaults } from "../../program/charts/advisory-warnings.ts";
import type { Objects } from "../../program/charts/delivered-addons.ts";
import { deployedDefaults, keptDefaults } from "../../program/charts/kept-defaults.ts";
import { chartKey } from "../../program/charts/planned-charts.ts";
import { storedCharts, type VersionOf, versionsIn } from "../../program/charts/stored-charts.ts";
import { type ClusterPlan, checkCluster } from "../../program/plan/plan.ts";
import { supportWarnings } from "./end-of-support-warnings.ts";

/** What was read from the cluster and its Git repository. After an `up` without a push, the state is ahead of both. */
interface Seen {
  /** @default the state decides */
  addons?: readonly AddonState[];
  /** @default the deployed release decides */
  inGit?: Objects;
}

/** Returns nothing for a cluster that is not deployed. */
export function knownFaults(
  stack: string,
  plan: ClusterPlan,
  files: StackFiles,
  deployed: Deployed,
  { addons = [], inGit = [] }: Seen = {},
): string[] {
  if (!deployed.outputs) return [];
  const [rendered, stored] = [versionsIn(inGit), storedCharts(deployed)];
  const charts: VersionOf = (id) =>
    addons.find(({ name }) => name === chartKey(id))?.version ?? rendered(id) ?? stored(id);
  return [
    ...supportWarnings(deployed.release, deployed.downstream ?? []),
    ...runningFaults(plan, { plan: deployedPlan(stack, plan, files, deployed), charts, inGit }),
  ];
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
