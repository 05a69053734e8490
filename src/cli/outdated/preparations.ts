/** Collects the notes to read before the versions of a cluster change. Pure functions. */
import { refusedStep } from "../../addons/versions/upgrade-rules.ts";
import type { Deployed } from "../../model/facts.ts";
import { chartKey, oneOfEachGroup, plannedCharts } from "../../program/charts/planned-charts.ts";
import { changedCharts, storedCharts, type VersionOf } from "../../program/charts/stored-charts.ts";
import { announcedSteps } from "../../program/guards/upgrades/upgrade-notes.ts";
import type { ClusterPlan } from "../../program/plan/plan.ts";
import { deliveredIn } from "../../program/read/delivered.ts";

/** Returns the steps that `up` would announce. A chart that the state lacks starts at its version in `now`. */
export function preparations(now: ClusterPlan, then: ClusterPlan, deployed: Deployed | undefined): string[] {
  if (!deployed?.outputs) return [];
  const planned = new Map(plannedCharts(now).map((each) => [chartKey(each), each.chart.version]));
  const stored = storedCharts(deployed);
  // The state lacks the add-ons that only Git delivers.
  const ofGit = now.addons
    .filter(({ fromGit }) => fromGit)
    .flatMap(({ name, version, values, objects }) => [{ name, version, values }, ...objects]);
  const objects = [...deliveredIn(deployed)(), ...ofGit];
  const charts: VersionOf = (id) => stored(id) ?? planned.get(chartKey(id));
  const stepwise = oneOfEachGroup(changedCharts(plannedCharts(then), charts)).flatMap((each) => {
    const { between, reason } = refusedStep(each.addon, each.from, each.chart.version) ?? {};
    return between ? `add-on ${chartKey(each)} ${reason}, so it gets ${between} first` : [];
  });
  return [...stepwise, ...announcedSteps(then, { charts, objects }).map(({ text }) => text)];
}
