/** Describes what the newest defaults change in a cluster. Pure functions. */

import { isDeepStrictEqual } from "node:util";
import { type Defaults, newestDefaults } from "../../config/defaults.ts";
import { type DefaultChange, defaultChanges } from "../../model/defaults/changes.ts";
import { defaultsOf, includesDefaults } from "../../model/defaults/defaults.ts";
import { advisoryWarnings } from "../../program/charts/advisory-warnings.ts";
import { chartKey, oneOfEachGroup, plannedCharts } from "../../program/charts/planned-charts.ts";
import { plannedImages } from "../../program/charts/planned-images.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";
import { supportWarnings } from "../cluster-state/end-of-support-warnings.ts";
import { preparations } from "./preparations.ts";
import { inRelease } from "./releases.ts";
import { planIn, type Survey, withUpdate } from "./survey.ts";

export interface DefaultsRow {
  /** The stack. The row includes its downstream clusters. */
  cluster: string;
  /** The defaults that `up` deploys. */
  wanted: Defaults;
  latest: Defaults;
  /** Whether the release names them. Otherwise, only the state has them. */
  named: boolean;
  /** Changes that come with `latest`. */
  changes: string[];
  /** Notes to read before these changes. */
  preparations: string[];
  /** Versions with a known vulnerability or without support. */
  warnings: string[];
}

export function defaultsRows(survey: Survey): DefaultsRow[] {
  const raised = Object.keys(survey.files.shared.releases)
    .map((name) => ({ place: inRelease(name, "defaults"), to: newestDefaults }))
    .reduce(withUpdate, survey.files);
  return survey.stacks.flatMap((cluster) => {
    if (survey.unreadable.has(cluster)) return [];
    const [now, then] = [planIn(survey, cluster).plan, planIn(survey, cluster, raised).plan];
    if (!now || !then) return [];
    const changes = [...versionChanges(now, then), ...otherChanges(now, then)];
    return {
      cluster,
      wanted: defaultsOf(now.facts),
      latest: newestDefaults,
      named: now.facts.release.defaults !== undefined,
      changes,
      preparations: changes.length > 0 ? preparations(now, then, survey.deployed.get(cluster)) : [],
      warnings: [...plannedSupport(now), ...advisoryWarnings(now)],
    };
  });
}

function plannedSupport({ facts, managed = [] }: ClusterPlan): string[] {
  const others = managed.map((each) => [each.name, each.facts.release] as const);
  return supportWarnings(facts.release, others);
}

function versionChanges(now: ClusterPlan, then: ClusterPlan): string[] {
  const versionsOf = (plan: ClusterPlan): Map<string, string> =>
    new Map([
      ...oneOfEachGroup(plannedCharts(plan)).map((each) => [chartKey(each), each.chart.version] as const),
      ...plannedImages(plan).map(
        ({ name, cluster, tag }) => [`image ${chartKey({ addon: name, cluster })}`, tag] as const,
      ),
    ]);
  const next = versionsOf(then);
  return [...versionsOf(now)].flatMap(([name, from]) => {
    const to = next.get(name) ?? from;
    return to === from ? [] : `${name} ${from} -> ${to}`;
  });
}

/** Returns the texts of the changes, other than versions, that the defaults of `then` bring. */
function otherChanges(now: ClusterPlan, then: ClusterPlan): string[] {
  const clusters = [now, ...(now.managed ?? [])].map(({ facts }) => facts);
  const contentOf = ({ addons, managed = [] }: ClusterPlan, names: readonly string[]): unknown[] =>
    [...addons, ...managed.flatMap((each) => each.addons)].filter(({ name }) => names.includes(name));
  return Object.values<DefaultChange>(defaultChanges)
    .filter(({ since }) => includesDefaults(defaultsOf(then.facts), since))
    .filter(({ since }) => clusters.some((facts) => !includesDefaults(defaultsOf(facts), since)))
    .filter(({ addons }) => !isDeepStrictEqual(contentOf(now, addons), contentOf(then, addons)))
    .map(({ text }) => text);
}
