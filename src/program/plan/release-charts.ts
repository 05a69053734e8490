import { helperCharts } from "../../addons/versions/helper-charts.ts";
import { releaseChartProblems } from "../../addons/versions/version-problems.ts";
import { catalogue } from "../../catalogue/index.ts";
import { addonLists } from "../../config/addon-sources.ts";
import { locate, type Problem, type StackFiles, sharedKey, stackFileName } from "../../config/index.ts";
import { valueAt } from "../../config/schema-tree.ts";
import { sharedStack } from "../names.ts";

/**
 * Checks the chart names in `releases` of `Pulumi.shared.yaml`. It needs all clusters, because each can define custom
 * add-ons.
 */
export function namedChartProblems({ shared, clusters }: StackFiles): Problem[] {
  const own = Object.values(clusters)
    .flatMap(addonLists)
    .flatMap(({ addons }) => Object.keys(addons).filter((name) => valueAt(addons, [name, "chart", "repository"])));
  const problems = Object.entries(shared.releases).flatMap(([name, { charts }]) =>
    charts
      ? releaseChartProblems(name, charts, catalogue(), [...helperCharts().map(({ chart }) => chart.name), ...own])
      : [],
  );
  return locate(problems, stackFileName(sharedStack), sharedKey);
}
