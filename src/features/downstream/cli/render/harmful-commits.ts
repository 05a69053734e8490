import { schematicId, schematicOf } from "../../../../../components/talos-image/schematic.ts";
import { stackFileCommand } from "../../../../config/command-name.ts";
import { hintedStack } from "../../../../config/hint-context.ts";
import { type Problem, problemIf } from "../../../../config/index.ts";
import { hasRenderedAddons } from "../../../../program/charts/rendered-addons.ts";
import type { ClusterPlan } from "../../../../program/plan/plan.ts";
import type { CommitPlan } from "../../../gitops/cli/render/render-steps.ts";
import { objectsIn } from "../../../gitops/delivery/rendered-objects.ts";
import { prunedDriverProblems, renderedDataProblems } from "../../guards/fixed-settings.ts";
import { misnamedProblems } from "../../resources/misnamed-control-planes.ts";
import { compositionValues } from "../../resources/new-machines.ts";
import { uncheckedDeletionProblems } from "../../resources/rollout-strategy.ts";

type Files = Readonly<Record<string, string>>;

/** Returns changes of downstream clusters that `up` would refuse, but that an engine applies without it. */
export function downstreamCommitProblems(plan: CommitPlan, before: Files, after: Files): Problem[] {
  const { facts, config, downstream, generated = [] } = plan;
  const objects = Object.entries(before).flatMap(([path, text]) =>
    path.includes("/downstream/") ? objectsIn(text) : [],
  );
  // The list is empty on the first render, although the clusters may already run. All their control planes would look
  // new, so the check of their names is skipped in that case.
  const clusters = downstream?.delivery === "git" ? objects : [];
  return [
    ...(downstream ? renderedDataProblems(clusters, config, downstream) : []),
    ...(downstream && hasRenderedAddons(plan)
      ? prunedDriverProblems([...objects, ...generated], config, downstream)
      : []),
    ...(downstream && clusters.length > 0 ? misnamedProblems(clusters, downstream) : []),
    ...(downstream ? uncheckedDeletionProblems(clusters, downstream) : []),
    ...problemIf(config.rollout.canaries?.length && bringsRelease(facts, before, after), {
      path: "rollout.canaries",
      message: `pauses the release "${facts.releaseName}", but these files would upgrade downstream clusters to it`,
      hint: `remove it, and run ${stackFileCommand(`up ${hintedStack(facts.name)} --push`)}, which finishes the upgrade before it pushes`,
    }),
  ];
}

/** Returns whether an existing file of downstream clusters gets the versions of the release, or refers to it by name. */
function bringsRelease({ release, releaseName }: ClusterPlan["facts"], before: Files, after: Files): boolean {
  // Names of images contain the beginning of the schematic.
  const marks = [release.talos, release.kubernetes, schematicId(schematicOf(release)).slice(0, 12)];
  const hasVersions = (text: string): boolean => marks.every((mark) => text.includes(mark));
  // A `TenantCluster` only names its release. The composition has the versions, next to those of other releases.
  const isComposed = (files: Files): boolean =>
    Object.values(files)
      .flatMap(objectsIn)
      .flatMap((object) => compositionValues(object).releases[releaseName] ?? [])
      .every((versions) => hasVersions(JSON.stringify(versions)));
  const hasRelease = (files: Files, path: string): boolean => {
    const text = files[path] ?? "";
    return hasVersions(text) || (text.includes(`\n  release: ${releaseName}\n`) && isComposed(files));
  };
  return Object.keys(before).some(
    (path) => /\/downstream\/[^/]+\.yaml$/.test(path) && hasRelease(after, path) && !hasRelease(before, path),
  );
}
