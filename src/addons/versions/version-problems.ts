/** Checks the versions of charts that stack files name. Pure functions. */

import { plainVersion } from "../../config/addons.ts";
import { type ClusterConfig, type Problem, pathOf, problemIf, releaseSchema, suggestion } from "../../config/index.ts";
import type { Addon } from "../addon.ts";
import { overridesOf, type VersionsByAddon } from "./chart-version.ts";
import { releaseKeys } from "./named-version.ts";
import { operatorAddon, providers } from "./providers.ts";
import { hasUpgradeRule, versionGroup } from "./upgrade-rules.ts";

const noChart = { message: "has no effect, because the add-on has no chart", hint: "remove it" };

/** Returns the problems of `addons.<name>.chart`, with paths below `orrery:cluster`. */
export function overrideProblems(config: ClusterConfig, catalogue: readonly Addon[], isDownstream: boolean): Problem[] {
  const at = (name: string, ...keys: string[]): string => pathOf(["addons", name, "chart", ...keys]);
  const problems = Object.entries(config.addons).flatMap(([name, entry]): Problem[] => {
    if (typeof entry !== "object" || !entry.chart) return [];
    const { version, allowFrom, allowBreaking: _, omitValues = [], ...source } = entry.chart;
    const unguarded = problemIf(
      allowFrom && name !== operatorAddon && (!hasUpgradeRule(name) || (name === "cilium" && !isDownstream)),
      {
        path: at(name, "allowFrom"),
        message: `has no effect for ${name}`,
        hint: "remove it",
      },
    );
    const addon = catalogue.find((each) => each.name === name);
    if (!addon) return unguarded;
    if (!addon.chart) return [{ path: at(name), ...noChart }];
    const key = releaseKeys.get(name);
    const allowed =
      key && version && releaseSchema.shape[key].safeParse(plainVersion(version)).error?.issues[0]?.message;
    const fixed = omitValues.find((path) => addon.fixedValues?.some((each) => `${each}.`.startsWith(`${path}.`)));
    return [
      ...unguarded,
      ...problemIf(fixed, {
        path: at(name, "omitValues"),
        value: fixed,
        message: "would stop the network of the cluster",
        hint: "remove it",
      }),
      ...Object.keys(source).map((each) => ({
        path: at(name, each),
        message: `is only for your own add-ons, and ${name} is in the catalogue`,
        hint: "remove it; chart.version alone selects another version",
      })),
      ...problemIf(allowed, { path: at(name, "version"), value: version, message: "is not supported", allowed }),
    ];
  });
  return [...problems, ...groupProblems(overridesOf(config), (name) => at(name, "version"))];
}

/**
 * Returns the problems of `charts` in a release, with paths below `orrery:shared`.
 * @param others names of charts that are not in the catalogue
 */
export function releaseChartProblems(
  release: string,
  charts: VersionsByAddon,
  catalogue: readonly Addon[],
  others: readonly string[],
): Problem[] {
  const at = (name: string): string => pathOf(["releases", release, "charts", name]);
  const known = [...[...catalogue, ...providers].flatMap(({ name, chart }) => (chart ? name : [])), ...others];
  const problems = Object.entries(charts).flatMap(([name, version]): Problem[] => {
    const path = at(name);
    const key = releaseKeys.get(name);
    if (key) return [{ path, message: "has its own key", hint: `set ${key}: ${plainVersion(version)} in the release` }];
    if (known.includes(name)) return [];
    if (catalogue.some((addon) => addon.name === name)) return [{ path, ...noChart }];
    const byChart = catalogue.find(({ chart }) => chart?.name === name);
    const hint = byChart ? `use the name of the add-on, ${byChart.name}` : suggestion(name, known);
    return [{ path, message: "no such add-on", hint: hint ?? "docs/reference/add-ons.md lists the names" }];
  });
  return [...problems, ...groupProblems(charts, at)];
}

function groupProblems(versions: VersionsByAddon, at: (addon: string) => string): Problem[] {
  const entries = Object.entries(versions);
  return entries.flatMap(([name, value]) => {
    const [first, allowed = value] = entries.find(([other]) => versionGroup(name).includes(other)) ?? [];
    return problemIf(plainVersion(allowed) !== plainVersion(value), {
      path: at(name),
      value,
      message: `must be the version of ${first}`,
      allowed,
      hint: "remove one of them; the other one applies to both",
    });
  });
}
