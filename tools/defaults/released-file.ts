/** Computes `src/model/defaults/released.json` from the source code. Pure functions. */

import type { Versioned } from "../../src/addons/addon.ts";
import { helperCharts } from "../../src/addons/versions/helper-charts.ts";
import { releaseKeys } from "../../src/addons/versions/named-version.ts";
import { providerEntry, providers } from "../../src/addons/versions/providers.ts";
import { gatewayApiRule } from "../../src/catalogue/gateway-api/version.ts";
import { catalogue } from "../../src/catalogue/index.ts";
import { imageNames, nextDefaults } from "../../src/config/defaults.ts";
import type { ReleasedVersions } from "../../src/model/defaults/defaults.ts";
import { imageParts } from "../../src/model/defaults/images.ts";
import type { VersionRule } from "../../src/model/defaults/version-rule.ts";
import { samplesOfFeatures } from "../../src/program/charts/samples.ts";

export type ReleasedFile = Readonly<Record<string, ReleasedVersions>>;

/** Returns the entry that the defaults `next` would get. @throws Error if code that cannot be stored selects a version */
export function sourceVersions(addons: readonly Versioned[] = catalogue()): ReleasedVersions {
  const entries = [
    ...addons.filter(({ name, chart }) => chart && !releaseKeys.has(name)),
    ...helperCharts().map(({ chart }) => ({ name: chart.name, chart })),
    ...providers.map(providerEntry),
  ];
  const charts = {
    "gateway-api": gatewayApiRule,
    ...Object.fromEntries(entries.map((each) => [each.name, ruleOf(each)])),
  };
  const images = imageNames.map((name) => [name, imageParts(name, { release: { defaults: nextDefaults } }).tag]);
  const own: ReleasedVersions = { charts: sorted(charts), images: Object.fromEntries(images), autoscalers: {} };
  return Object.assign(own, ...samplesOfFeatures().map(({ versions }) => versions));
}

function ruleOf({ name, chart }: Versioned): VersionRule {
  const version = chart?.version ?? "";
  if (typeof version === "string") return version;
  if ("rule" in version) return version.rule as VersionRule;
  throw new Error(
    `${name}: defaults cannot store the function in chart.version; use chartVersionFor or chartVersionBy`,
  );
}

/** Gives each new chart and image its first version in all entries. What an entry has never changes. */
export function withNewNames(file: ReleasedFile, source: ReleasedVersions): ReleasedFile {
  const all = Object.values(file);
  const added = <T>(part: keyof ReleasedVersions, values: Readonly<Record<string, T>>): Record<string, T> =>
    Object.fromEntries(Object.entries(values).filter(([name]) => !all.some((entry) => name in entry[part])));
  const [charts, images] = [added("charts", source.charts), added("images", source.images)];
  const autoscalers = added("autoscalers", source.autoscalers);
  return Object.fromEntries(
    Object.entries(file).map(([name, entry]) => [
      name,
      {
        charts: sorted({ ...entry.charts, ...charts }),
        images: sorted({ ...entry.images, ...images }),
        autoscalers: sorted({ ...entry.autoscalers, ...autoscalers }),
      },
    ]),
  );
}

function sorted<T>(values: Readonly<Record<string, T>>): Record<string, T> {
  return Object.fromEntries(Object.entries(values).sort(([a], [b]) => (a < b ? -1 : 1)));
}
