import assert from "node:assert/strict";
import { withOwnAddons } from "../../../../src/addons/plan/own-addons.ts";
import { catalogue } from "../../../../src/catalogue/index.ts";
import { openChartRepositories } from "../../../../src/lab/charts/chart-repositories.ts";
import { expectedSecrets, findChart, publishOwnCharts, unknownValues } from "../../../../src/lab/kubernetes/charts.ts";
import { emptyWorld } from "../../../../src/lab/world/store.ts";
import { World } from "../../../../src/lab/world/world.ts";
import { configOf, factsOf } from "../../../unit/addons/facts.ts";

describe("own charts in the lab", () => {
  const chart = { repository: "oci://registry-1.docker.io/charts", version: "1.0.0" };
  before(() => {
    const addons = { crds: { chart, provides: ["crd:monitoring.coreos.com"] }, cilium: { after: ["crds"] } };
    publishOwnCharts(withOwnAddons(configOf({ addons }), catalogue()).entries);
  });
  after(() => publishOwnCharts([]));

  it("have the kinds that they provide, and do not count as a network plugin just because they precede it", () => {
    const { definitions, workloads } = findChart("crds", chart.version, chart.repository);
    assert.deepEqual([definitions["monitoring.coreos.com/v1/ServiceMonitor"], workloads({})], [true, []]);
  });

  it("can name Docker Hub by the host of its registry", async () => {
    const server = await openChartRepositories(new World(emptyWorld(), () => undefined), []);
    const url = `${server.url}/registry-1.docker.io/v2/charts/crds/manifests/1.0.0`;
    const { status } = await fetch(url, { headers: { authorization: "Bearer lab" } }).finally(() => server.close());
    assert.equal(status, 200);
  });
});

describe("charts in the lab's Helm", () => {
  const facts = factsOf("sol");
  for (const addon of catalogue()) {
    const { chart: pinnedChart } = addon;
    if (!pinnedChart) continue;
    it(`${addon.name}: exists in its repository, with valid values and secrets`, () => {
      const { repository, name, version: pinned } = pinnedChart;
      const version = typeof pinned === "string" ? pinned : pinned(facts);
      const settings = addon.settings.parse(addon.example ?? {});
      const values = addon.values?.(facts, settings) ?? {};
      const chart = findChart(name, version, repository);
      assert.equal(chart.name, name);
      assert.deepEqual(unknownValues(name, values), []);
      // Add-ons with the same chart have different workloads, depending on the values.
      assert.deepEqual(chart.workloads(values), addon.workloads?.(values) ?? []);
      const own = (addon.secrets?.(facts, settings) ?? []).map((secret) => secret.name);
      assert.deepEqual(
        expectedSecrets(values).filter((secret) => !own.includes(secret)),
        [],
      );
      assert.throws(() => findChart(name, "no-such-version", repository));
    });
  }
});
