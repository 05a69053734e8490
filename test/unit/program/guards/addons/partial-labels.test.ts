import assert from "node:assert/strict";
import { partialLabelWarnings } from "../../../../../src/program/guards/addons/partial-labels.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";
import { managementSite } from "../../../guards/management-site.ts";

describe("the label monitoring without fluxcd", () => {
  const [labels, addon] = [{ monitoring: "true" }, "kube-prometheus-stack"];
  const warnings = (media: object, own = {}): string[] =>
    partialLabelWarnings(managementSite({}, media, own).clusters.sol);

  it("causes a warning in any cluster", () => {
    assert.match(warnings({}, { labels }).join(), /^labels.monitoring does not select .* without the label fluxcd;/);
    assert.match(warnings({ labels }).join(), /set downstream.clusters.media.addons.kube-prometheus-stack to true/);
  });

  it("is the only such case", () => {
    assert.deepEqual(warnings({ labels: { fluxcd: "true" } }, { labels: { ...labels, fluxcd: "true" } }), []);
    assert.deepEqual(warnings({ labels, addons: { [addon]: false } }), []);
  });

  it("has a hint that installs Prometheus without Flux", () => {
    const site = managementSite({}, { labels, addons: { [addon]: true } });
    site.clusters.sol.addons["external-secrets"] = true;
    const { config, downstream } = planCluster("sol", site);
    const names = downstream?.addons.media?.map(({ name }) => name) ?? [];
    assert.deepEqual([names.includes(addon), names.includes("flux"), partialLabelWarnings(config)], [true, false, []]);
  });
});
