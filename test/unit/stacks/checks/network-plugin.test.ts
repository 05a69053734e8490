import assert from "node:assert/strict";
import { archivePath } from "../../../../catalogue/charts/archive.ts";
import { engineObjectsOf } from "../../../../catalogue/delivery/engine-objects.ts";
import { objectResourceName } from "../../../../catalogue/delivery/object-names.ts";
import { types } from "../../../../facts/resource-types.ts";
import { check, deploy } from "../plan/images/site.ts";

const chart = { repository: "https://charts.example.net", name: "tigera-operator", version: "v3.31.2" };
const daemons = (name: string) => [{ apiVersion: "apps/v1", kind: "DaemonSet", metadata: { name } }];
const plugins: Record<string, Record<string, unknown>> = {
  "a known chart": { chart },
  "a marked chart": { chart: { ...chart, name: "own" }, provides: ["cni"] },
  "known manifests": { manifests: daemons("calico-node") },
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
        resources: () => resources,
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
});
