import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { AddonPlan } from "../../../../src/addons/addon.ts";
import { checkRelease } from "../../../../src/program/guards/charts/check-release.ts";
import { releaseWith } from "../../../support/chart-releases.ts";

describe("the warning about a chart that an empty cluster cannot install", () => {
  const folder = mkdtempSync(join(tmpdir(), "orrery-test-"));
  after(() => rmSync(folder, { recursive: true }));
  const monitor = "{ apiVersion: monitoring.coreos.com/v1, kind: ServiceMonitor, metadata: { name: a } }";
  const definition =
    "{ apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: { name: a }, spec: { group: monitoring.coreos.com } }";
  const hasApi = '(.Capabilities.APIVersions.Has "monitoring.coreos.com/v1")';
  const prometheus = "kube-prometheus-stack";

  async function warnings(template: string, addons: Record<string, Partial<AddonPlan>>, files = {}): Promise<string> {
    const neighbors = Object.entries({ shop: {}, ...addons }).map(
      ([name, more]) => ({ name, after: [], provides: [], objects: [], ...more }) as unknown as AddonPlan,
    );
    const release = releaseWith(folder, { "templates/a.yaml": template, ...files }, { neighbors });
    const context = { stack: "x", folder, secrets: {}, allowDataLoss: [], reach: async () => undefined };
    const { changes, isComplete } = await checkRelease(release, context);
    assert.ok(isComplete);
    return changes?.warnings?.join() ?? "";
  }

  it("names a kind that only another tool installs", async () => {
    assert.equal(
      await warnings(monitor, {}),
      "a first installation or a recovery can fail: shop needs the kind ServiceMonitor of monitoring.coreos.com, which no add-on installs before it; install the CRDs with an add-on without pods, and add it to `addons.shop.after`: docs/own-charts.md#install-crds-first",
    );
  });

  it("names the add-on to wait for, unless that would be a cycle", async () => {
    assert.match(await warnings(monitor, { [prometheus]: {} }), /add kube-prometheus-stack to `addons.shop.after`/);
    assert.match(await warnings(monitor, { [prometheus]: { after: ["shop"] } }), /an add-on without pods/);
  });

  it("distinguishes a chart that fails without the kind from one that omits the object", async () => {
    const failing = `{{ if not ${hasApi} }}{{ fail "no CRDs" }}{{ end }}${monitor}`;
    assert.match(await warnings(failing, { [prometheus]: {} }), /needs the kind/);
    assert.equal(await warnings(`{{ if ${hasApi} }} ${monitor} {{ end }}`, { [prometheus]: {} }), "");
  });

  it("is absent if an earlier chart or the folder crds has the kind, or if the delivery retries", async () => {
    const { chart } = releaseWith(folder, { "templates/a.yaml": definition });
    assert.equal(await warnings(monitor, { crds: { chart }, shop: { after: ["crds"] } }), "");
    assert.equal(await warnings(monitor, {}, { "crds/a.yaml": definition }), "");
    assert.equal(await warnings(monitor, { shop: { delivery: "argocd" } }), "");
  });

  it("names pods that would wait for the network, while the network waits for them", async () => {
    const operator = "{ apiVersion: apps/v1, kind: Deployment, metadata: { name: operator } }";
    const cilium = { provides: ["cni"], after: ["shop"] };
    assert.match(await warnings(operator, { cilium }), /its Deployment operator needs the network/);
  });
});
