import assert from "node:assert/strict";
import type { AddonPlan, KubernetesObject, Values } from "../../../../src/addons/addon.ts";
import { awaitsDefinition } from "../../../../src/addons/delivery/new-definitions.ts";
import { releaseOptions, withResetProfiles } from "../../../../src/addons/delivery/release-options.ts";
import { sveltosChart } from "../../../../src/features/gitops/delivery/sveltos.ts";
import { types } from "../../../../src/model/resource-types.ts";
import { StoredResources } from "../../../../src/model/stored-resources.ts";
import { urnOf } from "../../../../src/model/urn.ts";
import type { Revision } from "../../../../src/operations/addons/revisions.ts";

const chart = { repository: "https://charts.example.net", name: "shop", version: "1.0.0" };
const shop = {
  name: "shop",
  namespace: { name: "shop" },
  chart,
  values: {},
  delivery: "direct",
  timeoutSeconds: 600,
  after: [],
  objects: [],
  objectsBefore: [],
} as unknown as AddonPlan;
const deployed = { chart: "vendor/charts/shop-1.0.0.tgz", timeout: 600 };
const older = { ...deployed, chart: "vendor/charts/shop-0.9.0.tgz" };
const values = { type: "NodePort" };

describe("the options of a Helm release without values", () => {
  const revision: Revision = {
    number: 2,
    status: "deployed",
    created: "then",
    isByPulumi: true,
    isByFlux: false,
    content: () => ({ manifest: "---" }),
  };

  function optionsOf(inputs: Values, inRecord?: Values, newest?: Revision) {
    const outputs = { values: inRecord, __inputs: { ...deployed, ...inputs } };
    const urn = urnOf({ project: "orrery", stack: "x" }, [types.platformAddons, types.helmRelease], "x-shop");
    const resources = StoredResources.of([{ urn, type: types.helmRelease, outputs }]);
    return releaseOptions("x", [shop], { resources }, newest && (() => newest)).get("shop") ?? assert.fail();
  }

  it("are empty if it never had any, even with a refresh", () => {
    for (const newest of [undefined, revision])
      assert.deepEqual(optionsOf({}, {}, newest), { inputs: {}, isForced: false, warning: undefined });
  });

  it("reset removed values, and stay the same in the next run", () => {
    const { inputs } = optionsOf({ values }, values);
    assert.deepEqual(inputs, { resetValues: true });
    assert.deepEqual(optionsOf(inputs).inputs, inputs);
  });

  it("only warn about values that an earlier release has left, until the chart changes", () => {
    const { inputs, warning } = optionsOf({}, values);
    assert.deepEqual(inputs, {});
    assert.match(`${warning}`, /^add-on shop: its Helm release still has removed values; run .* --refresh/);
    assert.deepEqual(optionsOf(older, values).inputs, { resetValues: true });
  });

  for (const [what, fault] of Object.entries({
    "has other values": { content: () => ({ config: values }) },
    "is from another tool": { isByPulumi: false },
    "is unfinished": { status: "pending-upgrade" },
  })) {
    it(`force one upgrade after a refresh if the newest revision ${what}`, () => {
      const { inputs, isForced } = optionsOf({}, {}, { ...revision, ...fault });
      assert.ok(isForced && inputs.resetValues && inputs.description);
      assert.deepEqual(optionsOf(inputs, {}, revision).inputs, inputs);
      assert.notDeepEqual(optionsOf(inputs, {}, { ...revision, ...fault, number: 4 }).inputs, inputs);
    });
  }

  it("force no upgrade after a HelmRelease has taken the release over", () => {
    const byFlux = { ...revision, isByPulumi: false, isByFlux: true, content: () => ({ config: values }) };
    assert.deepEqual(optionsOf({}, values, byFlux), { inputs: {}, isForced: false, warning: undefined });
  });

  it("reset removed values with Sveltos, and change no other profile", () => {
    const objectsWith = (given: Values) =>
      sveltosChart({ ...shop, namespace: "shop", values: given } as never, [], {
        addresses: { podSubnets: [] },
      } as never);
    const since = (before: KubernetesObject[], given: Values) =>
      withResetProfiles(objectsWith(given), new Map(before.map((each) => [each.kind, each])));
    assert.deepEqual(since(objectsWith({}), {}), objectsWith({}));
    assert.deepEqual(since(objectsWith({}), values), objectsWith(values));
    const reset = since(objectsWith(values), {});
    assert.match(JSON.stringify(reset), /"upgradeOptions":\{[^}]*"resetValues":true/);
    assert.deepEqual(since(reset, {}), reset);
  });
});

describe("the dry run of a custom resource", () => {
  const widget = { apiVersion: "example.net/v1", kind: "Widget", metadata: { name: "a" }, spec: { note: "new" } };
  const definition = {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: "widgets" },
    spec: { group: "example.net", versions: [2] },
  };
  const isSkipped = (stored: Record<string, Values>, addon = shop): boolean =>
    awaitsDefinition(widget, addon, { cluster: "x", addons: [shop, addon], stored: new Map(Object.entries(stored)) });

  it("is skipped if its chart changes, or one that it comes after", () => {
    assert.ok(isSkipped({ "x-shop": older }));
    assert.ok(
      isSkipped({ "x-shop-helmrelease": { kind: "HelmRelease", spec: { chart: { spec: { version: "0.9.0" } } } } }),
    );
    assert.ok(isSkipped({ "x-shop": older }, { ...shop, name: "app", after: ["shop"] }));
    assert.ok(!isSkipped({ "x-shop": older }, { ...shop, name: "app" }));
  });

  it("is skipped if its definition in the manifests changes", () => {
    const addon = { ...shop, objects: [definition] };
    const name = "x-shop-customresourcedefinition-widgets";
    assert.ok(isSkipped({ [name]: { ...definition, spec: { ...definition.spec, versions: [1] } } }, addon));
    assert.ok(!isSkipped({ [name]: definition }, addon));
  });

  it("is not skipped if the object or the chart is unchanged", () => {
    assert.ok(!isSkipped({ "x-shop": older, "x-shop-widget-a": widget }));
    assert.ok(!isSkipped({ "x-shop": deployed }));
  });
});
