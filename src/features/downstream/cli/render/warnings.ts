/** The warnings of `render` about the files of downstream clusters. */
import { orrery } from "../../../../config/command-name.ts";
import type { ClusterPlan } from "../../../../program/plan/plan.ts";
import { renderedCharts } from "../../../gitops/cli/render/harmful-commits.ts";
import type { Rerendering } from "../../../gitops/cli/render/render-steps.ts";
import { objectsIn } from "../../../gitops/delivery/rendered-objects.ts";
import { downstreamEngine, repositoryFolders } from "../../../gitops/delivery/repository-folders.ts";
import { disabledAddonWarnings } from "../../guards/disabled-addons.ts";
import { downstreamKustomization } from "../../plan/object-names.ts";
import { unstagedWarnings } from "../../plan/unstaged-downstream.ts";
import { deployedDownstream } from "../../resources/deployed.ts";
import { providerWarning, waitingClusters } from "../../resources/rollout-strategy.ts";

export function renderedWarnings(stack: string, plan: Rerendering): string[] {
  const { downstream, earlier } = plan;
  if (downstream?.delivery !== "git") return [];
  return [
    ...controlPlaneWarnings(stack, plan),
    ...disabledAddonWarnings(downstream, Object.values(earlier).flatMap(objectsIn)),
    ...engineWarnings(plan, Object.keys(earlier)),
  ];
}

function controlPlaneWarnings(stack: string, { downstream, earlier }: Rerendering): string[] {
  if (downstream?.delivery !== "git") return [];
  const before = Object.entries(earlier).flatMap(([path, text]) =>
    path.includes("/downstream/") ? objectsIn(text) : [],
  );
  const hint = `when the commit has been applied, run \`${orrery(`up ${stack}`)}\``;
  return [
    ...downstream.warnings.filter((text) => text === providerWarning),
    ...waitingClusters(before, downstream).map(
      (name) => `the control plane nodes of ${name} must be replaced; ${hint}`,
    ),
  ];
}

/** Finds reasons why no engine, or a second one, would apply the files. @param earlier paths of the last rendering */
function engineWarnings({ facts, config, addons }: ClusterPlan, earlier: readonly string[]): string[] {
  const { downstream: folder, flux } = repositoryFolders(facts.name, addons);
  const engine = downstreamEngine([...config.provided, ...addons.flatMap(({ provides }) => provides)]);
  if (!engine)
    return [`no add-on applies ${folder}; enable argocd, or flux with a repository, unless your own tool applies it`];
  const isNew = engine === "flux" && !earlier.includes(`${flux}/${downstreamKustomization}.yaml`);
  if (!isNew || !earlier.some((path) => path.startsWith(`${folder}/`))) return [];
  return [
    `the Kustomization ${downstreamKustomization} now applies ${folder}. If one of yours does too, set its prune to false, and delete it after Flux has applied that; otherwise, Flux deletes the clusters with it`,
  ];
}

/** Names the versions that a commit gives to downstream clusters without staging. */
export function unstagedInFiles(plan: Rerendering): string[] {
  if (plan.downstream?.delivery !== "git") return [];
  const running = deployedDownstream(Object.values(plan.earlier).flatMap(objectsIn));
  return unstagedWarnings(plan, running, renderedCharts(plan.earlier), false);
}
