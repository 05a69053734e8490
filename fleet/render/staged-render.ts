/** Applies `after` and `soak` to the charts that an engine reads from Git. */

import { deployedDownstream } from "../../components/downstream-clusters/deployed.ts";
import { readStackFiles } from "../../config/load.ts";
import type { Deployed } from "../../facts/facts.ts";
import { observe } from "../../operations/picture/observation.ts";
import type { ChartsPlan } from "../../stacks/charts/planned-charts.ts";
import { holdCharts, type StagedCharts, stagedChanges } from "../../stacks/charts/staged-charts.ts";
import { holdRelease } from "../../stacks/checks/staging.ts";
import { unstagedWarnings } from "../../stacks/checks/unstaged-downstream.ts";
import { deployedIn } from "../../stacks/read/deployed.ts";
import type { RenderRequest } from "../command-line/arguments.ts";
import { prepare } from "../context/prepare.ts";
import { withEngine } from "../context/with-engine.ts";
import { ClusterPicture } from "../picture/cluster-picture.ts";
import { renderedCharts } from "./harmful-commits.ts";
import { objectsIn } from "./removed-files.ts";

/** Names the versions that a commit gives to downstream clusters without staging. */
export function unstagedInFiles(plan: ChartsPlan & { earlier: Record<string, string> }): string[] {
  if (plan.downstream?.delivery !== "git") return [];
  const running = deployedDownstream(Object.values(plan.earlier).flatMap(objectsIn));
  return unstagedWarnings(plan, running, renderedCharts(plan.earlier), false);
}

/** Only reads states if the version of a chart would change. */
export async function stageRender(
  { stack, folder, lab = false }: RenderRequest,
  project: string,
  plan: ChartsPlan & { earlier: Record<string, string> },
): Promise<StagedCharts> {
  const { config, facts } = plan;
  const before = renderedCharts(plan.earlier);
  const changes = stagedChanges(plan, deployedIn({}), before);
  if (changes.length === 0) return { warnings: [] };
  const request = { folder, lab };
  const staged = await observe(async () => {
    if (!lab) await prepare(request, undefined, false);
    return withEngine(request, { files: readStackFiles(project) }, async (engine) => {
      const read = async (name: string): Promise<Deployed> => {
        const opened = await engine.open(name);
        return opened ? (await ClusterPicture.read(opened)).deployed : deployedIn({});
      };
      const deployed = await read(stack);
      const published = { releases: { [facts.releaseName]: facts.release }, images: {} };
      const held = await holdRelease(config, published, deployed, read);
      return holdCharts(config, stagedChanges(plan, deployed, before), read, held?.wait);
    });
  });
  return staged.isKnown ? staged.value : holdCharts(config, changes, () => Promise.reject(new Error(staged.reason)));
}
