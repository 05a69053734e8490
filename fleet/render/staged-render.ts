/** Applies `after` and `soak` to the charts that an engine reads from Git. */

import { deployedDownstream } from "../../components/downstream-clusters/deployed.ts";
import { readStackFiles } from "../../config/load.ts";
import type { Deployed } from "../../facts/facts.ts";
import { type Observation, observe } from "../../operations/picture/observation.ts";
import type { ChartsPlan } from "../../stacks/charts/planned-charts.ts";
import { holdCharts, type StagedCharts, stagedChanges } from "../../stacks/charts/staged-charts.ts";
import { holdRelease } from "../../stacks/checks/staging.ts";
import { unstagedWarnings } from "../../stacks/checks/unstaged-downstream.ts";
import { deployedForms } from "../../stacks/plan/downstream/talos-form.compat.ts";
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
  request: RenderRequest,
  project: string,
  plan: ChartsPlan & { earlier: Record<string, string> },
): Promise<StagedCharts> {
  const { config, facts } = plan;
  const before = renderedCharts(plan.earlier);
  const changes = stagedChanges(plan, deployedIn({}), before);
  if (changes.length === 0) return { warnings: [] };
  const staged = await withStates(request, project, async (read) => {
    const deployed = await read(request.stack);
    const published = { releases: { [facts.releaseName]: facts.release }, images: {} };
    const held = await holdRelease(config, published, deployed, read);
    return holdCharts(config, stagedChanges(plan, deployed, before), read, held?.wait);
  });
  return staged.isKnown ? staged.value : holdCharts(config, changes, () => Promise.reject(new Error(staged.reason)));
}

/** Reads the Talos versions whose downstream machines keep the form of an earlier Orrery. */
export async function readForms(
  request: RenderRequest,
  project: string,
): Promise<{ forms?: string[]; doubts?: string[] }> {
  const seen = await withStates(request, project, async (read) => deployedForms(await read(request.stack)));
  if (seen.isKnown) return { forms: seen.value };
  const risk =
    "if Orrery 1.2 or 1.3 has created its downstream machines, these files replace them; to keep them, set downstream.talosForm to release, and run `render` again";
  return { doubts: [`cannot read the state of ${request.stack} (${seen.reason}): ${risk}`] };
}

function withStates<T>(
  { folder, lab = false }: RenderRequest,
  project: string,
  work: (read: (stack: string) => Promise<Deployed>) => Promise<T>,
): Promise<Observation<T>> {
  return observe(async () => {
    if (!lab) await prepare({ folder, lab }, undefined, false);
    return withEngine({ folder, lab }, { files: readStackFiles(project) }, (engine) =>
      work(async (name) => {
        const opened = await engine.open(name);
        return opened ? (await ClusterPicture.read(opened)).deployed : deployedIn({});
      }),
    );
  });
}
