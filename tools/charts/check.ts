/** Checks an add-on's values against its chart. */
import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { type Bag, type ChartFiles, isEnabled } from "../../src/addons/charts/chart-files.ts";
import { unknownValues } from "../../src/addons/charts/known-values.ts";
import { inRange } from "../../src/addons/charts/version-range.ts";
import { mergeValues } from "../../src/addons/merge.ts";
import { toolEnvironment } from "../../src/util/run-tool.ts";
import type { ObjectSet } from "./api/check-objects.ts";
import { readManifests } from "./api/manifests.ts";
import { schemaProblems } from "./json-schema.ts";
import { nodeUrlProblems } from "./node-urls.ts";
import type { PlannedChart } from "./planned.ts";
import { podProblems } from "./pods.ts";

export interface Checked {
  problems: string[];
  /** Checks that were not possible. */
  notes: string[];
  /** Rendered objects, once for all clusters with the same result; none without `helm`. */
  rendered: ObjectSet[];
}

/**
 * Checks the values, the schema and the Kubernetes version, renders the chart with `helm`, and checks its workloads.
 * @param helm path of the program; undefined if it is not available
 */
export function checkChart(planned: PlannedChart, chart: ChartFiles, helm: string | undefined): Checked {
  const missing = Object.keys(chart.dependencies).filter((key) => !chart.dependencies[key]);
  const missingCharts = missing.filter((key) =>
    planned.uses.some(({ values }) => isEnabled(chart, key, mergeValues(chart.values, values))),
  );
  const notes = missingCharts.length > 0 ? [`without its subcharts ${missingCharts.join(", ")}`] : [];
  const keys = listedKeys(chart, planned);
  const problems = new Map<string, string[]>();
  const rendered: ObjectSet[] = [];
  for (const { clusters, kubernetes, values, workloads = [], isIpv6First, apiVersions } of planned.uses) {
    const found = unknownValues(chart, values).map((path) => `the chart has no value ${path}`);
    if (chart.schema) {
      const whole = mergeValues(chart.values, values);
      found.push(...schemaProblems(whole, chart.schema).map((problem) => `schema error: ${problem}`));
    }
    if (chart.kubeVersion && !inRange(kubernetes, chart.kubeVersion)) {
      found.push(`the chart supports Kubernetes ${chart.kubeVersion}, but the release has ${kubernetes}`);
    }
    if (helm) {
      const { objects, problems: failed } = render(planned, chart, helm, kubernetes, values, missing, apiVersions);
      found.push(...failed);
      // With older versions, the plan refuses Spegel on such nodes.
      if (isIpv6First && inRange(kubernetes, ">=1.34.0")) found.push(...nodeUrlProblems(objects));
      // Some of the workloads can be in a subchart that is missing.
      const missingWorkloads = missingCharts.length > 0 || failed.length > 0 ? [] : workloads;
      found.push(...podProblems(objects, { ...planned, workloads: missingWorkloads }));
      rendered.push({ entry: planned.entry, from: "the chart", clusters, kubernetes, objects });
    }
    for (const problem of found) problems.set(problem, [...(problems.get(problem) ?? []), ...clusters]);
  }
  const missingWorkloads = [...problems].map(
    ([problem, clusters]) => `${problem} (${[...new Set(clusters)].join(", ")})`,
  );
  return { problems: [...keys, ...missingWorkloads], notes, rendered };
}

/** Returns the top-level values of a chart. Templates can have some that its default values do not set. */
export function topLevelKeys(chart: ChartFiles, { valueKeys = [], followsRelease }: PlannedChart): string[] {
  const others = valueKeys.filter((key) => followsRelease || unknownValues(chart, { [key]: null }).length === 0);
  return [...new Set([...Object.keys(chart.values), ...others])].sort((a, b) => a.localeCompare(b, "en"));
}

/** Stack files can set only listed values. */
function listedKeys(chart: ChartFiles, planned: PlannedChart): string[] {
  const { entry, valueKeys } = planned;
  if (!valueKeys) return [];
  const keys = topLevelKeys(chart, planned);
  const changed = [
    ...keys.filter((key) => !valueKeys.includes(key)),
    ...valueKeys.filter((key) => !keys.includes(key)),
  ];
  if (changed.length === 0) return [];
  return [`the list of its values is outdated: ${changed.join(", ")}; run \`npm run charts -- ${entry} --write\``];
}

/** @param missing subcharts that the chart lists and does not contain */
export function render(
  planned: PlannedChart,
  chart: ChartFiles,
  helm: string,
  kubernetes: string,
  values: Bag,
  missing: string[],
  apiVersions: readonly string[] = [],
): { objects: Bag[]; problems: string[] } {
  const folder = mkdtempSync(join(tmpdir(), "orrery-charts-"));
  try {
    const file = join(folder, "values.yaml");
    writeFileSync(file, stringify(values));
    const source = missing.length > 0 ? without(chart, missing, join(folder, "chart")) : chart.folder;
    const place = ["--namespace", planned.namespace, "--kube-version", kubernetes];
    const args = ["template", planned.entry, source, ...place, "--include-crds", "--values", file];
    args.push(...apiVersions.map((version) => `--api-versions=${version}`));
    const run = (more: string[]) =>
      spawnSync(helm, [...args, ...more], { env: toolEnvironment(), encoding: "utf8", maxBuffer: 256 * 1024 * 1024 });
    let { status, stdout, stderr } = run([]);
    // A schema can refer to others on the Internet; its own part has already been checked.
    if (status !== 0 && stderr?.includes("failing loading"))
      ({ status, stdout, stderr } = run(["--skip-schema-validation"]));
    if (status !== 0) return { objects: [], problems: [`helm cannot render the chart: ${(stderr ?? "").trim()}`] };
    return readManifests(stdout);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Copies a chart without the references to missing subcharts, because Helm would not render it. */
function without(chart: ChartFiles, missing: string[], target: string): string {
  cpSync(chart.folder, target, { recursive: true });
  const file = join(target, "Chart.yaml");
  const about = parse(readFileSync(file, "utf8")) as { dependencies?: { name: string; alias?: string }[] };
  about.dependencies = about.dependencies?.filter(({ name, alias }) => !missing.includes(alias ?? name));
  writeFileSync(file, stringify(about));
  rmSync(join(target, "Chart.lock"), { force: true });
  return target;
}
