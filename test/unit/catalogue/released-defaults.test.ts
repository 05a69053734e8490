import assert from "node:assert/strict";
import type { ClusterFacts } from "../../../catalogue/addon.ts";
import { catalogue } from "../../../catalogue/addons/index.ts";
import { defaultVersion, newestVersion, releaseKeys } from "../../../catalogue/versions/chart-version.ts";
import { newestProvider, providers } from "../../../catalogue/versions/providers.ts";
import { autoscalerChart } from "../../../components/downstream-clusters/autoscaler.ts";
import { compareVersions } from "../../../config/compatibility.ts";
import { defaultsVersions, imageNames, newestDefaults } from "../../../config/defaults.ts";
import { releasedVersions, withDefaults } from "../../../facts/defaults/defaults.ts";
import { images } from "../../../facts/defaults/images.ts";
import manifest from "../../../package.json" with { type: "json" };

const networks = [
  { cilium: "1.18.4" },
  { cilium: "1.19.4" },
  { cilium: "1.20.5" },
  { cilium: "1.20.5", gatewayApi: "1.6.1" },
];
const clusters = [31, 32, 33, 34, 35, 36].flatMap((minor) =>
  networks.map((network) => ({ release: { kubernetes: `1.${minor}.0`, ...network } }) as ClusterFacts),
);

function chartsBy(select: typeof defaultVersion) {
  const entries = [
    ...catalogue().filter(({ name, chart }) => chart && !releaseKeys.has(name)),
    { name: autoscalerChart.name, chart: autoscalerChart },
    ...providers.map((each) => ({
      ...each,
      chart: { ...each.chart, version: (facts) => newestProvider(each, facts) },
    })),
  ];
  return Object.fromEntries(
    entries.map((entry) => [
      entry.name,
      [...new Set(clusters.map((facts) => select(entry, facts)))].sort(compareVersions),
    ]),
  );
}

describe("released defaults", () => {
  const inSource = () => ({
    charts: chartsBy(newestVersion),
    images: Object.fromEntries(imageNames.map((name) => [name, images[name].split(":")[1]])),
  });

  for (const defaults of defaultsVersions.filter((each) => compareVersions(each, manifest.version) <= 0)) {
    it(`${defaults} selects exactly the versions that it was released with`, () => {
      const released = releasedVersions[defaults];
      assert.ok(released, `add this to facts/defaults/released.json: ${JSON.stringify({ [defaults]: inSource() })}`);
      const selected = chartsBy((entry, facts) => defaultVersion(entry, withDefaults(facts, defaults)));
      assert.deepEqual(selected, released.charts);
      // With v1.4, Zitadel has the image of its chart.
      const names = imageNames.filter((name) => defaults !== "v1.4" || name !== "zitadel");
      assert.deepEqual(Object.keys(released.images).sort(), names.toSorted());
      if (defaults === newestDefaults)
        assert.deepEqual(inSource(), released, "a raised version needs a new entry in defaultsVersions");
    });
  }

  it("stay when any version in the catalogue is raised", () => {
    const raised = chartsBy((entry, facts) => {
      const version = `${newestVersion(entry, facts)}9`.replace(/\.09$/, ".9");
      return defaultVersion({ ...entry, chart: { ...entry.chart, version } }, withDefaults(facts, "v1.4"));
    });
    assert.deepEqual(raised, releasedVersions["v1.4"]?.charts);
  });
});
