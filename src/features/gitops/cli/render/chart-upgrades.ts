/** Checks the charts whose version or values a commit changes. */

import { isDeepStrictEqual } from "node:util";
import { isRefusal } from "../../../../model/findings.ts";
import { observe } from "../../../../model/observation.ts";
import { keyOf, type PlannedRelease, plannedReleases } from "../../../../program/charts/changed-releases.ts";
import { checkOffline } from "../../../../program/guards/charts/offline-check.ts";
import { requestedIn } from "../../../../program/guards/charts/requested-charts.ts";
import { objectsIn } from "../../delivery/rendered-objects.ts";
import type { Commit } from "./render-steps.ts";

export interface ChartUpgrades {
  refusals: string[];
  warnings: string[];
  /** Changed releases whose upgrade can delete data unnoticed. */
  unchecked: PlannedRelease[];
}

/** @param isLab whether charts must not be downloaded */
export async function checkChartUpgrades(
  { stack, plan, earlier, next }: Pick<Commit, "stack" | "plan" | "earlier" | "next">,
  project: string,
  isLab: boolean,
): Promise<ChartUpgrades> {
  const found: ChartUpgrades = { refusals: [], warnings: [], unchecked: [] };
  const { refusals, warnings, unchecked } = found;
  if (Object.keys(earlier).length === 0) return found;
  const sides = [earlier, next].map((files) => Object.values(files).flatMap(objectsIn));
  const context = { stack, folder: project, allowDataLoss: plan.config.allowDataLoss };
  for (const release of plannedReleases(plan)) {
    const findings = await observe(async () => {
      const [before, after] = sides.map((objects) => requestedIn(objects, release, plan));
      return before && after && !isDeepStrictEqual(before, after) ? checkOffline(release, before, context, isLab) : [];
    });
    if (!findings.isKnown || !findings.value) unchecked.push(release);
    if (findings.isKnown)
      for (const each of findings.value ?? []) (isRefusal(each) ? refusals : warnings).push(each.text);
    else
      warnings.push(
        `add-on ${keyOf(release)} could not be checked: ${findings.reason}; to protect its claims, run \`up\` before you push`,
      );
  }
  return found;
}
