/** Settings of downstream clusters and of Cluster API that do harm. Pure functions. */
import { coreProvider } from "../../../addons/versions/providers.ts";
import { catalogue } from "../../../catalogue/index.ts";
import { type Problem, uniqueByPath } from "../../../config/problems.ts";
import { tokenIdProblems } from "../../../config/token-id.ts";
import type { Hazard } from "../../../model/hazard.ts";
import type { MaybeObserved } from "../../../model/observed.ts";
import { storedCharts } from "../../../program/charts/stored-charts.ts";
import type { ClusterPlan } from "../../../program/plan/cluster-plan.ts";
import { addonPaths } from "../plan/addons.ts";
import { clusterApiProblems } from "./cluster-api-versions.ts";
import { newDownstreamMounts } from "./system-mounts.ts";

export function downstreamHazards(plan: ClusterPlan, deployed: MaybeObserved | undefined): Hazard[] {
  const isNew = deployed?.nodes.size === 0;
  const ofNewCluster = [
    ...tokenIdProblems("downstream.proxmox.tokenId", plan.config.downstream?.proxmox?.tokenId),
    ...downstreamAddonProblems(plan),
  ];
  return [
    ...ofNewCluster.map((problem) => ({ problem, isNew })),
    // A cluster that has lost all nodes needs the Kubernetes of its snapshots.
    ...clusterApiProblems(plan, plan.config, plan.shared).map(
      (problem): Hazard => ({
        problem,
        onlyWarns: true,
        isNew: (isNew && !deployed.hasSecrets) || losesSupport(plan, deployed, problem),
      }),
    ),
    ...downstreamMountHazards(plan, deployed),
  ];
}

/** Returns whether a new version of Cluster API causes a problem. That upgrade cannot be undone. */
function losesSupport(plan: ClusterPlan, deployed: MaybeObserved | undefined, { path }: Problem): boolean {
  const running = deployed && storedCharts(deployed)({ addon: coreProvider });
  return (
    Boolean(running) && !clusterApiProblems(plan, plan.config, plan.shared, running).some((each) => each.path === path)
  );
}

function downstreamAddonProblems({ config, downstream }: ClusterPlan): Problem[] {
  if (!config.downstream || !downstream) return [];
  const places = addonPaths(config.downstream, catalogue());
  return uniqueByPath(
    Object.entries(downstream.addons).flatMap(([name, addons]) =>
      addons.flatMap(({ hazards = [] }) => hazards.map(places(name).relocate)),
    ),
  );
}

function downstreamMountHazards({ config, downstream }: ClusterPlan, deployed?: MaybeObserved): Hazard[] {
  if (!deployed || downstream?.delivery === "git") return [];
  return newDownstreamMounts(config, deployed).map((problem) => ({ problem, isNew: true }));
}
