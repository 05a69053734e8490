/** The rule with which Renovate finds charts in stack files. A regular expression cannot tell which add-on a key is in. */

import { existsSync } from "node:fs";
import type { Addon } from "../../addons/addon.ts";
import { addonFiles, useAddonsOf } from "../../addons/plan/addon-folder.ts";
import { helperCharts } from "../../addons/versions/helper-charts.ts";
import { providers } from "../../addons/versions/providers.ts";
import { builtInFiles, loadEntry } from "../../catalogue/index.ts";
import { addonLists } from "../../config/addon-sources.ts";
import { checkStackFiles } from "../../config/load.ts";

/** JSONata. `$sources` has the repository and the chart of each add-on. Renovate does not resolve merge keys. */
const query = `
  $cluster := config.\`orrery:cluster\`;
  $charts := [
    config.\`orrery:shared\`.releases.*.charts.$each($, function($v, $k) { { 'addon': $k, 'version': $v } }),
    [$cluster, $cluster.downstream, $cluster.downstream.clusters.*].addons.$each($, function($v, $k) {
      $merge([$v.chart.\`<<\`, $v.chart, { 'addon': $k }])
    })
  ];
  $charts[$type(version) = 'string'].(
    $source := repository ? [$replace(repository, /\\/+$/, ''), name ? name : addon] : $lookup($sources, addon);
    $url := $source[0];
    $url ? $merge([
      { 'depName': addon, 'currentValue': version },
      $contains($url, 'oci://') ? { 'datasource': 'docker', 'packageName': $substringAfter($url, '//') & '/' & $source[1] }
      : $source[1] ? { 'datasource': 'helm', 'registryUrl': $url, 'packageName': $source[1] }
      : { 'datasource': 'github-releases', 'packageName': $substringAfter($url, 'github.com/') }
    ])
  )`.replace(/\s+/g, " ");

export const chartRuleDescription = "Charts in releases and clusters. Each run of init writes this rule again.";

export function chartRule(folder: string) {
  const sources = chartSources(folder).map(([addon, ...source]) => [addon, source]);
  return {
    customType: "jsonata",
    description: chartRuleDescription,
    fileFormat: "yaml",
    managerFilePatterns: ["/(^|/)Pulumi\\.[^/]+\\.yaml$/"],
    matchStrings: [`($sources := ${JSON.stringify(Object.fromEntries(sources))};${query})`],
    versioningTemplate: "semver",
  };
}

/** Returns the rules for the upgrade paths of the add-ons, and for those that have one version. */
export function limitRules(folder: string): object[] {
  const addons = addonsOf(folder);
  const groups = Map.groupBy(addons, ({ name, sameVersionAs }) => sameVersionAs ?? name);
  const namesOf = (group: Addon[]): string[] => [...new Set(group.map(({ name }) => name))];
  const stepwise = [...groups.values()].filter((group) => group.some(({ upgradePath }) => upgradePath?.up === "minor"));
  const together = [...groups].flatMap(([first, group]) => {
    const groupName = first.replace(/-.*/, "");
    const description = `The charts of ${groupName.replace(/^./, (letter) => letter.toUpperCase())} have one version`;
    return namesOf(group).length > 1 ? { description, matchDepNames: namesOf(group), groupName } : [];
  });
  return [
    {
      description: "These charts cannot skip a minor version",
      matchDepNames: stepwise.flatMap(namesOf),
      separateMinorPatch: true,
      separateMultipleMinor: true,
      automerge: false,
    },
    ...together,
  ];
}

function addonsOf(folder: string): Addon[] {
  useAddonsOf(folder);
  return [...[...builtInFiles().values()].sort().map(loadEntry), ...addonFiles().flatMap(loadIfValid)];
}

/** Renovate reads one file at a time, so the rule needs the repositories of own add-ons whose version is in a release. */
function chartSources(folder: string): string[][] {
  const addons = addonsOf(folder);
  const clusters = existsSync(folder) ? Object.values(checkStackFiles(folder).clusters) : [];
  const own = clusters
    .flatMap(addonLists)
    .flatMap(({ addons }) => Object.entries(addons))
    .flatMap(([addon, entry]) => {
      const { repository, name = addon } = (typeof entry === "object" && entry.chart) || {};
      return repository ? [[addon, repository.replace(/\/+$/, ""), name]] : [];
    });
  const known = [...addons, ...providers].flatMap(({ name, chart }) =>
    chart ? [[name, chart.repository, chart.manifests ? "" : chart.name]] : [],
  );
  const helpers = helperCharts().map(({ chart }) => [chart.name, chart.repository, chart.name]);
  return [...known, ...helpers, ...own];
}

/** `init` can run before the dependencies of an add-on file are installed. The other commands report its errors. */
function loadIfValid(file: string): Addon[] {
  try {
    return [loadEntry(file)];
  } catch {
    return [];
  }
}
