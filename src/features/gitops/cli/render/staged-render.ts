/**
 * Applies `after`, `soak` and canaries to the versions that Argo CD or Flux reads from Git. They apply a commit without
 * `up`, so `render` must keep a version out of the files until it is due. This file decides which versions wait, and the
 * caller renders again with them held.
 */

import { releaseKeys } from "../../../../addons/versions/named-version.ts";
import type { Defaults } from "../../../../config/defaults.ts";
import { ConfigError } from "../../../../config/problems.ts";
import { defaultsOf, includesDefaults } from "../../../../model/defaults/defaults.ts";
import type { Deployed, SharedFacts } from "../../../../model/facts.ts";
import { StoredResources } from "../../../../model/stored-resources.ts";
import { deployedDefaults } from "../../../../program/charts/kept-defaults.ts";
import {
  type ChartsPlan,
  chartKey,
  type PlannedChart,
  plannedCharts,
} from "../../../../program/charts/planned-charts.ts";
import { hasRenderedAddons } from "../../../../program/charts/rendered-addons.ts";
import { holdCharts, type StagedCharts, stagedChanges } from "../../../../program/charts/staged-charts.ts";
import { withStarted } from "../../../../program/charts/started-defaults.ts";
import { storedCharts, type VersionOf } from "../../../../program/charts/stored-charts.ts";
import { deployedIn } from "../../../../program/read/deployed.ts";
import { holdRelease } from "../../../../program/staging/hold-release.ts";
import { isSameRelease, withCurrentRelease } from "../../../../program/staging/release-record.ts";
import type { Wait } from "../../../../program/staging/soak-time.ts";
import { closestDefaults } from "./closest-defaults.compat.ts";
import { renderedCharts } from "./harmful-commits.ts";
import { type Rendering, recordedDefaults } from "./recorded-defaults.ts";
import type { StateReader, States } from "./site-states.ts";
import { manifestsOf } from "./write.ts";

/** The versions that the files get instead of the planned ones. */
export interface Held extends StagedCharts {
  /**
   * While a new release is postponed: the versions that the cluster runs now, under the new release's name.
   * @default none waits
   */
  releases?: SharedFacts["releases"];
  /** Replaces those of the cluster's release. @default none */
  defaults?: Defaults;
}

/** How the planned files differ from those in Git. */
interface Difference {
  /** Version of each chart in Git. */
  chartsInGit: VersionOf;
  /** Charts that get another version, and that obey `after`. */
  changedCharts: ReturnType<typeof stagedChanges>;
  /** Versions in Git of the charts that follow the cluster's release, by chart. They stay while that release waits. */
  chartsOfRelease: Record<string, string>;
  /** The release's `imageTags` that are already in Git. */
  tagsInGit: Record<string, string>;
  /** Those that only the planned files have. */
  newTags: [image: string, tag: string][];
  /** Undefined if the files do not show them. */
  defaultsInGit: Defaults | undefined;
  /** Whether the release names newer defaults, and these change a file. */
  hasNewDefaults: boolean;
}

/**
 * Returns the versions that must stay out of Git.
 * @param plan has the planned files in `part`, and those in Git in `earlier`
 * @param hasStates if false, states are only read if a version in Git would change, or if Git has downstream clusters
 * @param planWith renders the files again with other versions
 */
export async function stageRender(
  stack: string,
  states: States,
  plan: Rendering,
  hasStates: boolean,
  planWith: (held: Partial<Held>) => Rendering,
): Promise<Held> {
  const difference = compareWithGit(plan, planWith);
  const { changedCharts, newTags, hasNewDefaults } = difference;
  const isChanged = changedCharts.length + newTags.length > 0 || hasNewDefaults;
  if (!hasStates && !isChanged && !hasRenderedAddons(plan)) return { warnings: [] };
  const staged = await states((read) => holdByStates(stack, plan, difference, read));
  if (staged.isKnown) return staged.value;
  const charts = await holdCharts(plan.config, changedCharts, () => Promise.reject(new Error(staged.reason)));
  if (plan.config.after === undefined) return charts;
  return holdWithoutStates(charts, difference, `the states cannot be read: ${staged.reason}`);
}

function compareWithGit(plan: Rendering, planWith: (held: Partial<Held>) => Rendering): Difference {
  const { facts, earlier } = plan;
  const chartsInGit = renderedCharts(earlier);
  const changedCharts = stagedChanges(plan, deployedIn(StoredResources.none), chartsInGit);
  const charts = plannedCharts(plan).filter(({ addon }) => !releaseKeys.has(addon));
  const ofRelease = charts.filter(({ releaseName }) => releaseName === facts.releaseName);
  // Charts wait separately, so their versions do not show the defaults.
  const withDefaults = (defaults: Defaults): Rendering =>
    planWith({ defaults, heldCharts: versionsOf(charts, chartsInGit) });
  const defaultsInGit = recordedDefaults(earlier) ?? guessedDefaults(plan, withDefaults);
  const tagsInGit = tagsIn(plan, [earlier, plan.generated]);
  const wanted = facts.release.defaults;
  const isRaised = wanted && defaultsInGit && !includesDefaults(defaultsInGit, wanted);
  return {
    chartsInGit,
    changedCharts,
    chartsOfRelease: versionsOf(ofRelease, chartsInGit),
    tagsInGit,
    newTags: Object.entries(tagsIn(plan, plan.part.files)).filter(([name]) => !(name in tagsInGit)),
    defaultsInGit,
    hasNewDefaults: isRaised ? changesFiles(plan, defaultsInGit, withDefaults) : false,
  };
}

/** Holds the charts that are not due. If the whole release waits, also holds its charts, images and defaults. */
async function holdByStates(stack: string, plan: Rendering, difference: Difference, read: StateReader): Promise<Held> {
  const { config, facts } = plan;
  const deployed = await read(stack);
  const { wait, current } = await waitingRelease(plan, deployed, read);
  // An add-on can be deployed before it is first rendered. Its running version then comes from the state.
  const [stored, next] = [storedCharts(deployed), renderedCharts(manifestsOf(plan.part.files, plan.part))];
  const running: VersionOf = (chart) => difference.chartsInGit(chart) ?? (next(chart) && stored(chart));
  const charts = await holdCharts(config, stagedChanges(plan, deployed, running), read, wait);
  if (wait && hasRenderedAddons(plan))
    charts.warnings.push({ text: `downstream clusters do not get the new release, because ${wait.cause}` });
  if (!deployed.release && config.after !== undefined && !(await read(config.after)).release)
    return holdWithoutStates(charts, difference, `cluster ${config.after} is not deployed`);
  if (!current) return charts;
  // Argo CD or Flux can have applied what is in Git, although no `up` has recorded it.
  const { chartsOfRelease, tagsInGit, defaultsInGit } = difference;
  return {
    ...charts,
    heldCharts: { ...chartsOfRelease, ...charts.heldCharts },
    releases: { [facts.releaseName]: withStarted(current, { imageTags: tagsInGit }, facts.release) },
    defaults: waitingDefaults(defaultsOf(facts), defaultsInGit, current.defaults ?? deployedDefaults(deployed)),
  };
}

/**
 * Returns why a new release waits, for the cluster in `after` or for its canaries, and the release that the cluster runs
 * until then. Both are undefined if nothing waits.
 */
async function waitingRelease(
  { config, facts }: Rendering,
  deployed: Deployed,
  read: StateReader,
): Promise<{ wait?: Wait; current?: SharedFacts["releases"][string] }> {
  const { release } = deployed;
  const published = { releases: { [facts.releaseName]: facts.release }, images: {} };
  const held = await holdRelease(config, published, deployed, read);
  const isPaused = config.rollout.canaries?.length && release?.since && !isSameRelease(release, facts.release);
  const paused = isPaused ? withCurrentRelease(published, facts.releaseName, release) : undefined;
  return {
    wait: held?.wait ?? (paused && { cause: "the upgrade pauses at its canaries" }),
    current: (held?.published ?? paused)?.releases[facts.releaseName],
  };
}

/**
 * Without a state that shows whether the release is due, the files keep their defaults and the charts of the release.
 * New image tags only get a warning.
 */
function holdWithoutStates({ heldCharts, warnings }: StagedCharts, difference: Difference, cause: string): Held {
  const { newTags, hasNewDefaults, defaultsInGit, chartsOfRelease } = difference;
  const texts = newTags.map(([name, tag]) => `image ${name} gets ${tag} without waiting, because ${cause}`);
  if (hasNewDefaults) texts.push(`these files keep the defaults ${defaultsInGit}, because ${cause}`);
  return {
    heldCharts,
    ...(hasNewDefaults && { defaults: defaultsInGit, heldCharts: { ...chartsOfRelease, ...heldCharts } }),
    warnings: [...warnings, ...texts.map((text) => ({ text }))],
  };
}

/**
 * Returns whether the planned defaults change a file in Git. Newer defaults that change none are not recorded in the
 * files, so the cluster can already have them.
 */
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

/**
 * Returns the defaults of files that do not record them. Undefined if several fit equally well, or if the stack file is
 * not valid with all defaults.
 */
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

/** Returns the `imageTags` of the release that occur in some files. */
function tagsIn({ facts }: ChartsPlan, files: unknown): Record<string, string> {
  const words = new Set(JSON.stringify(files).match(/[\w.-]+(@sha256:\w+)?/g));
  return Object.fromEntries(Object.entries(facts.release.imageTags ?? {}).filter(([, tag]) => words.has(tag)));
}
