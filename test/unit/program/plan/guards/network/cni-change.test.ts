import assert from "node:assert/strict";
import { archivePath } from "../../../../../../src/addons/charts/archive.ts";
import { engineObjectsOf } from "../../../../../../src/addons/delivery/engine-objects.ts";
import { objectResourceName } from "../../../../../../src/addons/delivery/object-names.ts";
import type { KubernetesObject } from "../../../../../../src/model/facts.ts";
import { known } from "../../../../../../src/model/observation.ts";
import { types } from "../../../../../../src/model/resource-types.ts";
import { StoredResources } from "../../../../../../src/model/stored-resources.ts";
import type { LiveFacts } from "../../../../../../src/operations/guards/live-facts.ts";
import { checkLiveHazards } from "../../../../../../src/program/guards/live-hazards.ts";
import { obey } from "../../../../../support/findings.ts";
import { check, deploy } from "../../images/site.ts";

const chart = { repository: "https://charts.example.net", name: "tigera-operator", version: "v3.31.2" };
const daemons = (name: string) => [{ apiVersion: "apps/v1", kind: "DaemonSet", metadata: { name } }];
const spec = { template: { spec: { volumes: [{ name: "cni", hostPath: { path: "/etc/cni/net.d" } }] } } };
const plugins: Record<string, Record<string, unknown>> = {
  "a known chart": { chart },
  "a marked chart": { chart: { ...chart, name: "own" }, provides: ["cni"] },
  "known manifests": { manifests: daemons("calico-node") },
  "unknown manifests": { manifests: daemons("own").map((each) => ({ ...each, spec })) },
  "marked manifests": { manifests: daemons("own"), provides: ["cni"] },
  "a chart in a registry": { chart: { ...chart, repository: "oci://charts.example.net/all" }, delivery: "flux" },
  ...Object.fromEntries(
    ["argocd", "flux", "sveltos"].map((delivery) => [`a chart of ${delivery}`, { chart, delivery }]),
  ),
};

describe("the running network plugin", () => {
  for (const [title, definition] of Object.entries(plugins)) {
    it(`cannot be uninstalled as ${title}`, () => {
      const net = { ...definition, namespace: "network" };
      const settings = definition.delivery === "argocd" ? { repository: { url: "https://git.example.net/a.git" } } : {};
      const engine = definition.delivery ? { [String(definition.delivery)]: { settings } } : {};
      const cluster = (own: object) => ({ provided: ["cni"], addons: { cilium: false, ...engine, ...own } });
      const { addons, facts } = check(cluster({ net, shop: { manifests: daemons("shop") } })).plan;
      const resources = addons
        .flatMap((addon) => {
          const { name, chart, namespace, objects } = addon;
          const release = chart ? [{ name, namespace: namespace.name, chart: archivePath(chart) }] : [];
          return [
            ...(engineObjectsOf(addons, facts).get(name)?.objects ?? release).map((outputs) => ({ name, outputs })),
            ...objects.map((outputs) => ({ name: objectResourceName("x", addon, outputs), outputs })),
          ];
        })
        .map((each) => ({
          ...each,
          type: "a:b:C",
          urn: `urn:pulumi:x::orrery::${types.platformAddons}$a:b:C::${each.name}`,
        }));
      const deployed = {
        ...deploy(cluster({ net })),
        resources: StoredResources.of(resources),
        cniAddon: definition.provides ? "net" : undefined,
      };
      const problems = (own: object, more = {}) => check({ ...cluster(own), ...more }, {}, deployed).problems.join();

      assert.equal(problems({ net }), "");
      assert.equal(problems({ net: { ...net, delivery: "direct" } }), "");
      assert.match(problems({ net: false }), /^addons/);
      const emptied = definition.chart ? { chart: { ...chart, name: "other" } } : { manifests: daemons("other") };
      const edits = [{ namespace: "other" }, emptied].map((edit) => ({ net: { ...net, ...edit } }));
      for (const own of [{}, { renamed: net }, ...edits]) {
        assert.match(problems(own), /is the network plugin of the running cluster/);
        assert.equal(problems(own, { allowNetworkPluginChange: true }), "");
      }
    });
  }

  const withOwn = (own: object) => ({ provided: ["cni"], addons: { cilium: false, ...own } });
  const stateWith = (outputs: Record<string, unknown>) => ({
    ...deploy(withOwn({})),
    hasOtherCni: true,
    resources: StoredResources.of([
      { type: "a:b:C", urn: `urn:pulumi:x::orrery::${types.platformAddons}$a:b:C::a`, outputs },
    ]),
  });

  it("can stay in a manifest for an engine", () => {
    const release = {
      apiVersion: "helm.toolkit.fluxcd.io/v2",
      kind: "HelmRelease",
      metadata: { name: "calico", namespace: "flux-system" },
      spec: { targetNamespace: "network", chart: { spec: { chart: chart.name } } },
    };
    const problems = (own: object) => check(withOwn({ flux: true, ...own }), {}, stateWith(release)).problems.join();
    assert.equal(problems({ releases: { manifests: [release] } }), "");
    assert.match(problems({}), /is the network plugin of the running cluster/);
  });

  it("is recognized by the workloads of an unknown chart", async () => {
    const own = { ...chart, name: "wrapper" };
    const deployed = stateWith({ name: "net", namespace: "net", chart: archivePath(own) });
    const up = (next: Record<string, unknown>, release: string) => {
      const metadata = { name: "agent", annotations: { "meta.helm.sh/release-name": release } };
      const found: KubernetesObject[] = [{ apiVersion: "apps/v1", kind: "DaemonSet", metadata, spec }];
      return checkLiveHazards("x", check(next).plan, deployed, false, {
        workloads: async () => known(found),
      } as LiveFacts).then(obey);
    };
    await assert.rejects(up(withOwn({}), "net"), /addons\.net: is the network plugin/);
    assert.deepEqual(await up(withOwn({}), "other"), []);
    assert.deepEqual(await up(withOwn({ net: { chart: own } }), "net"), []);
    assert.deepEqual(await up({ ...withOwn({}), allowNetworkPluginChange: true }, "net"), []);
  });
});
