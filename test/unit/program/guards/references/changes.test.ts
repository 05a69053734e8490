import assert from "node:assert/strict";
import { downstreamChanges } from "../../../../../src/features/downstream/guards/downstream-deliveries.ts";
import { types } from "../../../../../src/model/resource-types.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { urnOf } from "../../../../../src/model/urn.ts";
import { chartRecords } from "../../../../../src/program/charts/changed-releases.ts";
import { isObject, ownChange } from "../../../../../src/program/guards/references/deliveries.ts";
import { checkUsedObjects } from "../../../../../src/program/guards/references/used-objects.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";
import { inWave, marked } from "../../../../support/marked-objects.ts";
import { managementSite } from "../../../guards/management-site.ts";
import { planOf, stateOf } from "./site.ts";

describe("the add-ons of a cluster before a change", () => {
  const [stored, rendered] = ["stored", "rendered"].map((name) => marked(`v1/ConfigMap shop/${name}`));
  const addon = (name: string, objects: object[] = [], chart?: object) => ({
    ...{ name, namespace: { name }, objects, objectsBefore: [], provides: [`crd:${name}`] },
    ...{ chart, values: {} },
  });
  const plan = (...addons) => ({ addons, facts: { name: "x", nodes: [] }, config: { provided: ["cni"] } });
  const resource = (component: string, type: string, name: string) => ({
    ...{ type, name: `x-${name}`, outputs: { name } },
    urn: urnOf({ project: "p", stack: "x" }, [component, type], `x-${name}`),
  });
  const release = (name: string) => resource(types.platformAddons, types.helmRelease, name);
  const inGit = (...objects) => ({ addons: new Map([["shop", objects]]), downstream: [] });
  const titles = ({ before }) =>
    before.map(({ name, objects }) => [name, ...objects.map(({ metadata }) => metadata.name)].join(" "));
  const empty = { resources: StoredResources.none };
  const releases = { resources: StoredResources.of([release("other"), release("shop")]) };

  for (const [title, deployed, expected] of [
    ["nothing", empty, ["shop rendered"]],
    ["only its name", releases, ["other", "shop rendered"]],
    ["its values", { ...releases, chartOf: () => ({ values: {} }) }, ["other", "shop"]],
    ["its objects", stateOf(plan(addon("shop", [stored]))), ["shop stored"]],
  ]) {
    it(`come from ${expected.at(-1).includes("rendered") ? "Git" : "the state"} if the state has ${title}`, () => {
      assert.deepEqual(titles(ownChange(plan(), deployed, inGit(rendered))), expected);
    });
  }

  it("lack an object that stays when it leaves Git", () => {
    const kept = marked("v1/ConfigMap shop/kept", inWave(1));
    assert.deepEqual(titles(ownChange(plan(), empty, inGit(kept, rendered))), ["shop rendered"]);
    assert.deepEqual(titles(ownChange(plan(addon("shop", [kept])), empty, inGit(kept))), ["shop kept"]);
  });

  it("are only the releases of the platform", () => {
    const others = [resource("my:index:Shop", types.helmRelease, "a"), resource(types.platformAddons, "x:y:Z", "b")];
    assert.deepEqual(titles(ownChange(plan(), { resources: StoredResources.of(others) })), []);
    assert.equal(isObject({ kind: "Secret" }), false);
  });

  it("get a new chart if the values of a release from Git differ from those of the last run", () => {
    const repository = { url: "https://git.example.net/clusters.git", takesOver: true };
    const withValues = (values: object) =>
      planOf({ flux: { settings: { repository } }, reloader: { delivery: "flux", values } });
    const [earlier, next] = [withValues({}), withValues({ reloader: { logLevel: "debug" } })];
    const type = types.platformAddons;
    const component = { type, urn: urnOf({ project: "p", stack: "x" }, [type], "x") };
    const deployed = { resources: StoredResources.of([{ ...component, outputs: chartRecords(earlier, empty) }]) };
    const isNew = (each) => ownChange(each, deployed).hasNewChart("reloader");
    assert.deepEqual([isNew(earlier), isNew(next)], [false, true]);
  });

  it("keep a chart that the state does not know", () => {
    const { provided, hasNewChart } = ownChange(plan(addon("shop", [], { name: "shop", version: "1.0.0" })), {
      chartOf: () => ({ values: {} }),
      resources: StoredResources.of([release("shop")]),
    });
    assert.deepEqual([provided, hasNewChart("shop")], [["cni", "crd:shop"], false]);
  });
});

describe("the add-ons of a downstream cluster", () => {
  const blog = (version: string) => ({ chart: { repository: "https://charts.example.net", name: "blog", version } });
  const issuer = marked("cert-manager.io/v1/ClusterIssuer ca");
  function plan(version: string, more: object) {
    const addons = { blog: blog(version), "cert-manager": true, reloader: more };
    const downstream = { platform: "sveltos", delivery: "direct", provided: ["metrics"] };
    return planCluster(
      "sol",
      managementSite(downstream, { addons, network: { loadBalancerRanges: ["10.10.50.16/28"] } }),
      {},
    );
  }
  let [next, state] = [];
  before(() => {
    state = stateOf(plan("1.0.0", { manifests: [issuer] }));
    next = plan("1.1.0", { values: { reloader: { logLevel: "debug" } } });
  });
  const change = () => downstreamChanges(next, state).find(({ cluster }) => cluster === "media");
  const named = (side, wanted: string) => side.find(({ name }) => name === wanted);

  it("have their namespace, version and values, and no hooks", () => {
    const { before, after } = change();
    const { namespace, version, hasNoHooks } = named(before, "blog");
    assert.deepEqual([namespace, version, hasNoHooks], ["blog", "1.0.0", true]);
    assert.equal(named(after, "reloader").values.reloader.logLevel, "debug");
  });

  it("have a new chart with other values, or with another version of a custom chart", () => {
    assert.deepEqual(["blog", "reloader", "cert-manager"].map(change().hasNewChart), [true, true, false]);
  });

  it("keep their objects if they no longer have any, and only Cilium has the pool", () => {
    const { before, after } = change();
    assert.deepEqual([named(before, "reloader").objects, named(after, "blog").objects], [[], []]);
    const kinds = named(after, "cilium").objects.map(({ kind }) => kind);
    assert.equal(kinds.filter((kind) => kind === "CiliumLoadBalancerIPPool").length, 1);
    assert.ok(kinds.length > 1, kinds.join());
  });

  it("have its nodes and capabilities", () => {
    const { nodes, provided } = change();
    assert.equal(nodes, next.downstream.addonFacts.media.nodes);
    for (const each of ["metrics", "crd:cert-manager.io"]) assert.ok(provided.includes(each), each);
  });
});

describe("the findings of the guard of used objects", () => {
  const options = { read: () => Promise.reject(new Error("timeout")), readChart: async () => [] };

  it("name the add-on that causes them, and there are none before the bootstrap", async () => {
    const [state, next] = [stateOf(planOf({ "ingress-nginx": true })), planOf()];
    const found = await checkUsedObjects(next, state, options);
    assert.deepEqual(
      found.map(({ kind, prefixes }) => [kind, prefixes]),
      [["unknown", ["x-ingress-nginx"]]],
    );
    assert.deepEqual(await checkUsedObjects(next, { ...state, isBootstrapped: false }, options), []);
  });
});
