/** Finds the defaults with which a cluster is rendered, if its release names none. */
import { type Defaults, newestDefaults, oldestDefaults } from "../../../../config/defaults.ts";
import { pathOf, stackFileName } from "../../../../config/index.ts";
import { types } from "../../../../model/resource-types.ts";
import { earlierVersionsIn, earlierVersionsOfStaging } from "../../../../program/charts/earlier-versions.compat.ts";
import {
  deployedDefaults,
  initialDefaults,
  type KeptDefaults,
  needsState,
  siteDefaults,
} from "../../../../program/charts/kept-defaults.ts";
import { storedCharts, type VersionOf, versionsIn } from "../../../../program/charts/stored-charts.ts";
import { sharedStack } from "../../../../program/names.ts";
import { deliveredIn } from "../../../../program/read/delivered.ts";
import { objectsIn } from "../../delivery/rendered-objects.ts";
import { closestDefaults } from "./closest-defaults.compat.ts";
import { type Rendering, recordedDefaults } from "./recorded-defaults.ts";
import type { States } from "./site-states.ts";

interface RenderedDefaults {
  kept: KeptDefaults;
  /** @default none */
  doubt?: string;
  /** True if nothing shows the defaults of the cluster. The files must then not name any. @default false */
  isAssumed?: true;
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
  const objects = [...Object.values(earlier).flatMap(objectsIn), ...generated];
  const inFiles = versionsIn(objects);
  // With newer defaults, these still apply while the release waits, and to downstream clusters with another release.
  const oldest = earlierVersionsIn(config, inFiles, objects);
  if (!needsState(facts.release)) return { kept: oldest };
  const seen = await states?.(async (read): Promise<KeptDefaults | undefined> => {
    const deployed = await read(stack);
    let defaults = facts.release.defaults ?? deployedDefaults(deployed);
    if (!defaults) {
      const shared = (await read(sharedStack)).resources.outputsOf(types.stack);
      // An empty backend can be the wrong one.
      if (!shared?.releases) return undefined;
      defaults = initialDefaults(deployed, siteDefaults(shared));
    }
    if (defaults !== oldestDefaults) return { ...oldest, defaults };
    const stored = storedCharts(deployed);
    const running: VersionOf = (chart) => inFiles(chart) ?? stored(chart);
    const own = earlierVersionsIn(config, running, [...objects, ...deliveredIn(deployed)()]);
    return (await earlierVersionsOfStaging({ ...first, facts: { ...facts, ...own } }, running, read)) ?? own;
  });
  if (seen?.isKnown && seen.value) return { kept: seen.value };

  if (facts.release.defaults) return { kept: oldest };
  const keptWith = (defaults: Defaults): KeptDefaults =>
    defaults === oldestDefaults ? oldest : { ...oldest, defaults };
  const recorded = recordedDefaults(earlier);
  if (recorded) return { kept: keptWith(recorded) };
  // Nothing is deployed or rendered, so the first `up` begins a new site.
  if (seen?.isKnown && objects.length === 0) return { kept: keptWith(newestDefaults) };
  const closest = closestDefaults(earlier, (defaults) => render(keptWith(defaults)));
  const [{ defaults, text }] = closest as [(typeof closest)[number]];
  if (closest.length === 1) return { kept: keptWith(defaults) };
  const assumed = { kept: keptWith(defaults), isAssumed: true } as const;
  const newest = JSON.stringify(render(keptWith(newestDefaults)).part.files);
  if (newest === text && closest.every((each) => each.text === text)) return assumed;
  const setting = `${pathOf(["releases", facts.releaseName, "defaults"])} in ${stackFileName(sharedStack)}`;
  return {
    ...assumed,
    doubt: `these files have the defaults ${defaults}, because no state shows those of the cluster; set ${setting}, for a new site to ${newestDefaults}`,
  };
}
