/** Applies `after`, `soak` and canaries to the versions that an engine reads from Git. */

import { releaseKeys } from "../../catalogue/versions/named-version.ts";
import { deployedDownstream } from "../../components/downstream-clusters/deployed.ts";
import type { Defaults } from "../../config/defaults.ts";
import { ConfigError } from "../../config/problems.ts";
import { defaultsOf, includesDefaults } from "../../facts/defaults/defaults.ts";
import type { SharedFacts } from "../../facts/facts.ts";
import { deployedDefaults } from "../../stacks/charts/kept-defaults.ts";
import { type ChartsPlan, chartKey, type PlannedChart, plannedCharts } from "../../stacks/charts/planned-charts.ts";
import { hasRenderedAddons } from "../../stacks/charts/rendered-addons.ts";
import { holdCharts, type StagedCharts, stagedChanges } from "../../stacks/charts/staged-charts.ts";
import { withStarted } from "../../stacks/charts/started-defaults.ts";
import { storedCharts, type VersionOf } from "../../stacks/charts/stored-charts.ts";
import { isSameRelease, withCurrentRelease } from "../../stacks/checks/release-record.ts";
import { holdRelease } from "../../stacks/checks/staging.ts";
import { unstagedWarnings } from "../../stacks/checks/unstaged-downstream.ts";
import { deployedIn } from "../../stacks/read/deployed.ts";
import { closestDefaults } from "./closest-defaults.compat.ts";
import { renderedCharts } from "./harmful-commits.ts";
import { type Rendering, recordedDefaults } from "./recorded-defaults.ts";
import { objectsIn } from "./removed-files.ts";
import type { States } from "./site-states.ts";
import { manifestsOf } from "./write.ts";

/** Names the versions that a commit gives to downstream clusters without staging. */
export function unstagedInFiles(plan: ChartsPlan & { earlier: Record<string, string> }): string[] {
  if (plan.downstream?.delivery !== "git") return [];
  const running = deployedDownstream(Object.values(plan.earlier).flatMap(objectsIn));
  return unstagedWarnings(plan, running, renderedCharts(plan.earlier), false);
}

export interface Held extends StagedCharts {
  /**
   * While a new release is postponed: the versions that the cluster runs now, under the new release's name.
   * @default none waits
   */
  releases?: SharedFacts["releases"];
  /** Replaces those of the cluster's release. @default none */
  defaults?: Defaults;
}

/**
 * Returns the versions that must stay out of Git.
 * @param hasStates if false, states are only read if a version in Git would change, or if Git has downstream clusters
 */
export async function stageRender(
  stack: string,
  states: States,
  plan: Rendering,
  hasStates: boolean,
  planWith: (held: Partial<Held>) => Rendering,
): Promise<Held> {
  const { config, facts } = plan;
  const before = renderedCharts(plan.earlier);
  const changes = stagedChanges(plan, deployedIn({}), before);
  const charts = plannedCharts(plan).filter(({ addon }) => !releaseKeys.has(addon));
  const isOfRelease = ({ releaseName }: PlannedChart): boolean => releaseName === facts.releaseName;
  // Charts wait separately, so their versions do not show the defaults.
  const withDefaults = (defaults: Defaults): Rendering =>
    planWith({ defaults, heldCharts: versionsOf(charts, before) });
  const inFiles = recordedDefaults(plan.earlier) ?? guessedDefaults(plan, withDefaults);
  const imageTags = tagsIn(plan, [plan.earlier, plan.generated]);
  const newTags = Object.entries(tagsIn(plan, plan.part.files)).filter(([name]) => !(name in imageTags));
  const wanted = facts.release.defaults;
  const hasNewDefaults =
    wanted && inFiles && !includesDefaults(inFiles, wanted) && changesFiles(plan, inFiles, withDefaults);
  const isChanged = changes.length + newTags.length > 0 || hasNewDefaults;
  if (!hasStates && !isChanged && !hasRenderedAddons(plan)) return { warnings: [] };
  const withoutStates = ({ heldCharts, warnings }: StagedCharts, cause: string): Held => {
    const texts = newTags.map(([name, tag]) => `image ${name} gets ${tag} without waiting, because ${cause}`);
    if (hasNewDefaults) texts.push(`these files keep the defaults ${inFiles}, because ${cause}`);
    return {
      heldCharts,
      ...(hasNewDefaults && {
        defaults: inFiles,
        heldCharts: { ...versionsOf(charts.filter(isOfRelease), before), ...heldCharts },
      }),
      warnings: [...warnings, ...texts.map((text) => ({ text }))],
    };
  };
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
    const due = await holdCharts(config, stagedChanges(plan, deployed, running), read, wait);
    if (wait && hasRenderedAddons(plan))
      due.warnings.push({ text: `downstream clusters do not get the new release, because ${wait.cause}` });
    if (!release && config.after !== undefined && !(await read(config.after)).release)
      return withoutStates(due, `cluster ${config.after} is not deployed`);
    const current = (held?.published ?? paused)?.releases[facts.releaseName];
    if (!current) return due;
    // An engine can have applied what is in Git, although no `up` has recorded it.
    return {
      ...due,
      heldCharts: { ...versionsOf(charts.filter(isOfRelease), before), ...due.heldCharts },
      releases: { [facts.releaseName]: withStarted(current, { imageTags }, facts.release) },
      defaults: waitingDefaults(defaultsOf(facts), inFiles, current.defaults ?? deployedDefaults(deployed)),
    };
  });
  if (staged.isKnown) return staged.value;
  const held = await holdCharts(config, changes, () => Promise.reject(new Error(staged.reason)));
  return config.after === undefined ? held : withoutStates(held, `the states cannot be read: ${staged.reason}`);
}

/** A raise that changes no file leaves their record as it is, so the cluster can already have the newer defaults. */
function changesFiles(
  { earlier, facts }: Rendering,
  from: Defaults,
  render: (defaults: Defaults) => Rendering,
): boolean {
  try {
    const [before, after] = [render(from).part.files, render(defaultsOf(facts)).part.files];
    return Object.keys(earlier).some((path) => before[path] !== after[path]);
  } catch (error) {
    if (error instanceof ConfigError) return false;
    throw error;
  }
}

/** Returns the defaults that stay in Git while a release waits. The files can be ahead of the state. */
function waitingDefaults(wanted: Defaults, inFiles?: Defaults, inState?: Defaults): Defaults | undefined {
  if (!inFiles || !includesDefaults(wanted, inFiles)) return inState;
  return inFiles === wanted || !inState || includesDefaults(inFiles, inState) ? inFiles : inState;
}

/** Returns undefined if the earlier files do not show them, or if the stack file is not valid with all defaults. */
function guessedDefaults({ earlier }: Rendering, render: (defaults: Defaults) => Rendering): Defaults | undefined {
  try {
    const [closest, other] = closestDefaults(earlier, render);
    return other ? undefined : closest?.defaults;
  } catch (error) {
    if (error instanceof ConfigError) return undefined;
    throw error;
  }
}

function versionsOf(charts: readonly PlannedChart[], versionOf: VersionOf): Record<string, string> {
  const entries = charts.flatMap((each): [string, string][] => {
    const version = versionOf(each);
    return version ? [[chartKey(each), version]] : [];
  });
  return Object.fromEntries(entries);
}

/** Returns the `imageTags` of the release that some files contain. */
function tagsIn({ facts }: ChartsPlan, files: unknown): Record<string, string> {
  const words = new Set(JSON.stringify(files).match(/[\w.-]+(@sha256:\w+)?/g));
  return Object.fromEntries(Object.entries(facts.release.imageTags ?? {}).filter(([, tag]) => words.has(tag)));
}
