/** Applies `after`, `soak` and canaries to the versions that an engine reads from Git. */

import { deployedDownstream } from "../../components/downstream-clusters/deployed.ts";
import { readStackFiles } from "../../config/load.ts";
import type { Deployed, SharedFacts } from "../../facts/facts.ts";
import { type Observation, observe } from "../../operations/picture/observation.ts";
import type { ChartsPlan } from "../../stacks/charts/planned-charts.ts";
import { hasRenderedAddons } from "../../stacks/charts/rendered-addons.ts";
import { holdCharts, type StagedCharts, stagedChanges } from "../../stacks/charts/staged-charts.ts";
import { storedCharts, type VersionOf } from "../../stacks/charts/stored-charts.ts";
import { holdRelease, isSameRelease, withCurrentRelease } from "../../stacks/checks/staging.ts";
import { unstagedWarnings } from "../../stacks/checks/unstaged-downstream.ts";
import { deployedForms } from "../../stacks/plan/downstream/talos-form.compat.ts";
import type { RepositoryPart } from "../../stacks/plan/git-repository.ts";
import { deployedIn } from "../../stacks/read/deployed.ts";
import type { RenderRequest } from "../command-line/arguments.ts";
import { prepare } from "../context/prepare.ts";
import { withEngine } from "../context/with-engine.ts";
import type { Engine } from "../engine/engine.ts";
import { ClusterPicture } from "../picture/cluster-picture.ts";
import { renderedCharts } from "./harmful-commits.ts";
import { objectsIn } from "./removed-files.ts";
import { manifestsOf } from "./write.ts";

/** Names the versions that a commit gives to downstream clusters without staging. */
export function unstagedInFiles(plan: ChartsPlan & { earlier: Record<string, string> }): string[] {
  if (plan.downstream?.delivery !== "git") return [];
  const running = deployedDownstream(Object.values(plan.earlier).flatMap(objectsIn));
  return unstagedWarnings(plan, running, renderedCharts(plan.earlier), false);
}

type StateReader = (stack: string) => Promise<Deployed>;

/** Runs `work` with the states of a site. */
export type States = <T>(work: (read: StateReader) => Promise<T>) => Promise<Observation<T>>;

export interface Held extends StagedCharts {
  /**
   * While a new release is postponed: the versions that the cluster runs now, under the new release's name.
   * @default none waits
   */
  releases?: SharedFacts["releases"];
}

/**
 * Returns the versions that must stay out of Git.
 * @param hasStates if false, states are only read if a chart in Git would change, or if Git has downstream clusters
 */
export async function stageRender(
  stack: string,
  states: States,
  plan: ChartsPlan & { earlier: Record<string, string>; part: RepositoryPart },
  hasStates: boolean,
): Promise<Held> {
  const { config, facts } = plan;
  const before = renderedCharts(plan.earlier);
  const changes = stagedChanges(plan, deployedIn({}), before);
  if (!hasStates && changes.length === 0 && !hasRenderedAddons(plan)) return { warnings: [] };
  const staged = await states(async (read): Promise<Held> => {
    const deployed = await read(stack);
    const { release } = deployed;
    const published = { releases: { [facts.releaseName]: facts.release }, images: {} };
    const held = await holdRelease(config, published, deployed, read);
    const isPaused = config.rollout.canaries?.length && release?.since && !isSameRelease(release, facts.release);
    const paused = isPaused ? withCurrentRelease(published, facts.releaseName, release) : undefined;
    const wait = held?.wait ?? (paused && { cause: "the upgrade pauses at its canaries" });
    // An add-on can be deployed before it is first rendered. Its running version then comes from the state.
    const [stored, next] = [storedCharts(deployed), renderedCharts(manifestsOf(plan.part.files, plan.part))];
    const running: VersionOf = (chart) => before(chart) ?? (next(chart) && stored(chart));
    const charts = await holdCharts(config, stagedChanges(plan, deployed, running), read, wait);
    if (wait && hasRenderedAddons(plan))
      charts.warnings.push({ text: `downstream clusters do not get the new release, because ${wait.cause}` });
    return { ...charts, releases: (held?.published ?? paused)?.releases };
  });
  return staged.isKnown ? staged.value : holdCharts(config, changes, () => Promise.reject(new Error(staged.reason)));
}

/** Reads the Talos versions whose downstream machines keep the form of an earlier Orrery. */
export async function readForms(stack: string, states: States): Promise<{ forms?: string[]; doubts?: string[] }> {
  const seen = await states(async (read) => deployedForms(await read(stack)));
  if (seen.isKnown) return { forms: seen.value };
  const risk =
    "if Orrery 1.2 or 1.3 has created its downstream machines, these files replace them; to keep them, set downstream.talosForm to release, and run `render` again";
  return { doubts: [`cannot read the state of ${stack} (${seen.reason}): ${risk}`] };
}

export function statesOf({ folder, lab = false }: RenderRequest, project: string): States {
  return (work) =>
    observe(async () => {
      if (!lab) await prepare({ folder, lab }, undefined, false);
      return withEngine({ folder, lab }, { files: readStackFiles(project) }, (engine) => work(readerOf(engine)));
    });
}

export function readerOf(engine: Engine): StateReader {
  return async (name) => {
    const opened = await engine.open(name);
    return opened ? (await ClusterPicture.read(opened)).deployed : deployedIn({});
  };
}
