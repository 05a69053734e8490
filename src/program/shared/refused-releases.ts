/** Finds deployed clusters that would refuse the new versions in `releases` of `Pulumi.shared.yaml`. */

import { isDeepStrictEqual } from "node:util";
import { aboutSettingsOf } from "../../config/hint-context.ts";
import { clusterKey, locate, type SharedConfig, type StackFiles, stackFileName } from "../../config/index.ts";
import { describe } from "../../config/problems.ts";
import type { Deployed } from "../../model/facts.ts";
import { observe } from "../../model/observation.ts";
import { types } from "../../model/resource-types.ts";
import type { StoredResources } from "../../model/stored-resources.ts";
import { withRunningVersions } from "../../operations/observed/running-release.ts";
import { versionProblems } from "../plan/guards/upgrades/version-changes.ts";
import { deployedIn } from "../read/deployed.ts";
import { readStateOf } from "../read/read-state.ts";

/**
 * Returns a warning about downgrades and skipped versions; undefined without any. Only reads the states of clusters
 * whose release changes. A state that can't be read, for example because it is encrypted with another key, is skipped.
 * @param state of the stack `shared`
 */
export async function refusedReleases(
  state: StoredResources,
  { shared, clusters }: StackFiles,
): Promise<string | undefined> {
  const { releases } = state.outputsOf(types.stack) ?? {};
  const published = (releases ?? {}) as SharedConfig["releases"];
  const affected = Object.entries(clusters).filter(
    ([, { release }]) => !isDeepStrictEqual(versionsOf(published[release]), versionsOf(shared.releases[release])),
  );
  const problems = await Promise.all(
    affected.map(async ([stack, config]) => {
      const stored = await observe(() => readStateOf(stack));
      if (!stored.isKnown) return [];
      const deployed = deployedIn(stored.value);
      const problemsOf = (each: Deployed) =>
        aboutSettingsOf(stack, () => versionProblems(each, config, config.name ?? stack, shared));
      if (problemsOf(deployed).length === 0) return [];
      const running = await withRunningVersions(deployed, shared.releases[config.release], true);
      return locate(problemsOf(running), stackFileName(stack), clusterKey);
    }),
  );
  const lines = problems.flat().map(describe);
  if (lines.length === 0) return undefined;
  return ["deployed clusters will refuse these versions, so that their next `up` would fail:", ...lines].join("\n  ");
}

function versionsOf(release?: SharedConfig["releases"][string]): unknown[] {
  return [release?.talos, release?.kubernetes, release?.cilium];
}
