import * as pulumi from "@pulumi/pulumi";
import type { StackFiles } from "../../config/load.ts";
import { describe } from "../../config/problems.ts";
import type { StoredResources } from "../../model/stored-resources.ts";
import { problemsOfOthers } from "../plan/plan.ts";
import { refusedReleases } from "./refused-releases.ts";

/**
 * Warns about clusters whose stack files no longer match `shared`. It doesn't refuse, so that the user can deploy
 * `shared` first and edit those files before the clusters' next `up`.
 */
export async function warnOfClusters(files: StackFiles, state: StoredResources): Promise<void> {
  const problems = problemsOfOthers([], files).map(describe);
  if (problems.length > 0) {
    pulumi.log.warn(
      ["clusters do not match Pulumi.shared.yaml, so that their next `up` would fail:", ...problems].join("\n  "),
    );
  }
  const refused = await refusedReleases(state, files);
  if (refused) pulumi.log.warn(refused);
}
