/** Finds the defaults with which a cluster is rendered, if its release names none. */
import { type Defaults, defaultsVersions, newestDefaults, oldestDefaults } from "../../config/defaults.ts";
import { pathOf, stackFileName } from "../../config/index.ts";
import { types } from "../../facts/resource-types.ts";
import { earlierVersionsIn, earlierVersionsOfStaging } from "../../stacks/charts/earlier-versions.compat.ts";
import { deployedDefaults, type KeptDefaults, needsState, siteDefaults } from "../../stacks/charts/kept-defaults.ts";
import type { ChartsPlan } from "../../stacks/charts/planned-charts.ts";
import { storedCharts, type VersionOf, versionsIn } from "../../stacks/charts/stored-charts.ts";
import { sharedStack } from "../../stacks/names.ts";
import { type Delivered, deliveredIn } from "../../stacks/plan/dns/annotation-prefix.compat.ts";
import type { RepositoryPart } from "../../stacks/plan/git-repository.ts";
import { objectsIn } from "./removed-files.ts";
import type { States } from "./staged-render.ts";

type Files = Readonly<Record<string, string>>;
type Rendering = ChartsPlan & { part: RepositoryPart; earlier: Files; generated?: ReturnType<Delivered> };

export interface RenderedDefaults {
  kept: KeptDefaults;
  /** @default none */
  doubt?: string;
}

/**
 * The state decides. A job that only renders has none, and continues with the defaults of the files in the repository.
 * @param first the rendering with the oldest defaults
 */
export async function renderedDefaults(
  stack: string,
  first: Rendering,
  render: (kept: KeptDefaults) => Rendering,
  states?: States,
): Promise<RenderedDefaults> {
  const { config, facts, earlier, generated = [] } = first;
  if (!needsState(facts.release)) return { kept: {} };
  const objects = [...Object.values(earlier).flatMap(objectsIn), ...generated];
  const inFiles = versionsIn(objects);
  const seen = await states?.(async (read): Promise<KeptDefaults | undefined> => {
    const deployed = await read(stack);
    let defaults = facts.release.defaults ?? deployedDefaults(deployed);
    if (!defaults) {
      const shared = (await read(sharedStack)).resources?.().find(({ type }) => type === types.stack)?.outputs;
      // An empty backend can be the wrong one.
      if (!shared?.releases) return undefined;
      defaults = siteDefaults(shared);
    }
    if (defaults !== oldestDefaults) return { defaults };
    const stored = storedCharts(deployed);
    const running: VersionOf = (chart) => inFiles(chart) ?? stored(chart);
    const own = earlierVersionsIn(config, running, [...objects, ...deliveredIn(deployed)()]);
    return (await earlierVersionsOfStaging({ ...first, facts: { ...facts, ...own } }, running, read)) ?? own;
  });
  if (seen?.isKnown && seen.value) return { kept: seen.value };

  const oldest = earlierVersionsIn(config, inFiles, objects);
  if (facts.release.defaults) return { kept: oldest };
  const keptWith = (defaults: Defaults): KeptDefaults => (defaults === oldestDefaults ? oldest : { defaults });
  const candidates = defaultsVersions.map((defaults) => {
    const { files } = render(keptWith(defaults)).part;
    return { defaults, text: JSON.stringify(files), distance: changedLines(earlier, files) };
  });
  const closest = candidates.filter((one) => candidates.every(({ distance }) => distance >= one.distance));
  const [{ defaults, text }] = closest as [(typeof closest)[number]];
  if (closest.every((each) => each.text === text)) return { kept: keptWith(defaults) };
  // Nothing is deployed or rendered, so the first `up` begins a new site.
  if (seen?.isKnown && objects.length === 0) return { kept: keptWith(newestDefaults) };
  const setting = `${pathOf(["releases", facts.releaseName, "defaults"])} in ${stackFileName(sharedStack)}`;
  return {
    kept: keptWith(defaults),
    doubt: `these files have the defaults ${defaults}, because no state shows those of the cluster; set ${setting}, for a new site to ${newestDefaults}`,
  };
}

/** Counts the lines that differ in the files that both sides have. */
function changedLines(before: Files, after: Files): number {
  const counts = Object.entries(before).map(([path, text]) => {
    const linesOf = (file: string): Set<string> => new Set(file.split(/\r?\n/));
    const [old, next] = [linesOf(text), linesOf(after[path] ?? text)];
    return [...old, ...next].filter((line) => old.has(line) !== next.has(line)).length;
  });
  return counts.reduce((sum, count) => sum + count, 0);
}
