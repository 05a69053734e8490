import assert from "node:assert/strict";
import { type ClusterFacts, chartVersionFor } from "../../../src/addons/addon.ts";
import { chartVersionOf, selectVersion } from "../../../src/addons/versions/chart-version.ts";
import { providerEntry, providers } from "../../../src/addons/versions/providers.ts";
import { catalogue } from "../../../src/catalogue/index.ts";
import { defaultsVersions } from "../../../src/config/defaults.ts";
import { releasedVersions } from "../../../src/model/defaults/defaults.ts";
import { sourceVersions, withNewNames } from "../../../tools/defaults/released-file.ts";

const entryOf = (name: string) =>
  [...catalogue(), ...providers.map(providerEntry)].find((each) => each.name === name) ?? assert.fail(name);
const factsWith = (release: object, others: object = {}) =>
  ({ release: { kubernetes: "1.35.0", cilium: "1.20.5", defaults: "v1.5", ...release }, ...others }) as ClusterFacts;

describe("released defaults", () => {
  it("have an entry for each name, with each chart and image", () => {
    assert.deepEqual(Object.keys(releasedVersions), defaultsVersions);
    assert.deepEqual(releasedVersions, withNewNames(releasedVersions, sourceVersions()), "run `npm run defaults`");
  });

  it("stay when a version or a threshold in the source changes", () => {
    const { chart } = entryOf("argocd");
    const edited = { ...chart, version: chartVersionFor("kubernetes", { "1.31": "9.0.0", "1.33": "10.4.0" }) };
    const versions = (defaults: string) =>
      ["1.31.0", "1.33.0", "1.36.0"].map((kubernetes) =>
        chartVersionOf("argocd", edited, factsWith({ kubernetes, defaults })),
      );
    assert.deepEqual(versions("v1.5"), ["9.3.7", "10.1.1", "10.4.0"]);
    assert.deepEqual(versions("next"), ["9.0.0", "10.4.0", "10.4.0"]);
  });

  it("select by Cilium, the Gateway API and the Kubernetes of downstream clusters", () => {
    const versionOf = (name: string, ...facts: [object, object?]) =>
      selectVersion(entryOf(name), factsWith(...facts)).version;
    assert.equal(versionOf("gateway-api", { cilium: "1.19.4" }), "1.4.1");
    assert.equal(versionOf("envoy-gateway", { cilium: "1.19.4", gatewayApi: "1.6.1" }), "v1.7.5");
    assert.equal(versionOf("envoy-gateway", { gatewayApi: "1.6.1", kubernetes: "1.33.1" }), "v1.9.3");
    assert.equal(versionOf("envoy-gateway", { gatewayApi: "1.6.1", defaults: "v1.4" }), "v1.9.0");
    assert.equal(versionOf("cluster-api", {}), "v1.14.2");
    assert.equal(versionOf("cluster-api", {}, { downstreamKubernetes: "1.30.9" }), "v1.12.10");
    assert.equal(versionOf("cluster-api", { kubernetes: "1.32.1" }), "v1.12.10");
  });

  it("get a new add-on with its first version, and keep it when that is raised", () => {
    const withShop = (version: unknown) => sourceVersions([...catalogue(), { name: "shop", chart: { version } }]);
    const file = withNewNames(withNewNames(releasedVersions, withShop("1.0.0")), withShop("1.0.1"));
    assert.deepEqual([file["v1.4"].charts.shop, file["v1.5"].charts.shop], ["1.0.0", "1.0.0"]);
    assert.equal(file["v1.4"].images.zitadel, undefined);
    assert.throws(() => withShop(() => "1.0.0"), /shop: defaults cannot store the function/);
  });
});

describe("the version of a chart", () => {
  it("comes from the first origin that has one", () => {
    const facts = {
      charts: { istiod: "1.30.1" },
      heldCharts: { "istio-base": "1.30.2" },
      release: { defaults: "v1.4", charts: { "istio-cni": "v1.30.3" } },
      earlierVersions: { charts: { istiod: "1.29.6" } },
    };
    const found = [
      [facts, "charts"],
      [facts, "heldCharts"],
      [facts.release, "charts"],
      [facts, "earlierVersions"],
      [{}],
    ].map(([object, key]) => {
      const { source, version } = selectVersion(entryOf("istiod"), facts);
      delete object[key];
      return `${source} ${version}`;
    });
    assert.deepEqual(found, ["cluster 1.30.1", "held 1.30.2", "release 1.30.3", "kept 1.29.6", "defaults 1.29.10"]);
  });

  it("comes from the defaults if the named Gateway API does not work with Cilium", () => {
    const selected = (cilium: string) =>
      selectVersion(entryOf("gateway-api"), factsWith({ cilium, gatewayApi: "1.6.1" }));
    assert.deepEqual([selected("1.20.5").source, selected("1.19.4").source], ["release", "defaults"]);
  });
});
