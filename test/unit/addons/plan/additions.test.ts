import assert from "node:assert/strict";
import type { AddonPlan } from "../../../../src/addons/addon.ts";
import { planAddons } from "../../../../src/addons/plan/addon-plan.ts";
import { deletionRiskOf } from "../../../../src/addons/plan/lost-volumes.ts";
import { waitsFor } from "../../../../src/addons/plan/order.ts";
import { catalogue } from "../../../../src/catalogue/index.ts";
import { describe as sentence } from "../../../../src/config/problems.ts";
import { repositoryPart } from "../../../../src/features/gitops/plan/git-repository.ts";
import type { Volume } from "../../../../src/operations/observed/storage/claimed-volumes.ts";
import { configOf, factsOf } from "../facts.ts";

const chart = { repository: "https://charts.example.net", version: "1.0.0" };
const crds = { chart, provides: ["crd:monitoring.coreos.com"] };
const object = (apiVersion: string, kind: string, name = "mine"): object => ({ apiVersion, kind, metadata: { name } });
const monitor = object("monitoring.coreos.com/v1", "ServiceMonitor");
const secret = { ...object("v1", "Secret"), stringData: { key: `\${secret:key}` } };

function planned(addons: object, more = {}): AddonPlan[] {
  const plan = planAddons(configOf({ addons, ...more }), factsOf("sol"));
  assert.deepEqual(plan.problems.map(sentence), []);
  return plan.addons;
}
const named = (name: string, addons: AddonPlan[]): AddonPlan =>
  addons.find((each) => each.name === name) ?? assert.fail(name);

describe("after and manifests of the catalogue's add-ons", () => {
  for (const delivery of ["direct", "argocd", "flux", "sveltos"]) {
    const settings = delivery === "argocd" ? { repository: { url: "https://git.example.net/a.git" } } : {};
    const engine = delivery === "direct" ? {} : { [delivery]: { settings } };

    it(`put CRDs before Cilium and CoreDNS, with ${delivery}`, () => {
      const own = { first: { chart }, crds: { ...crds, after: ["first"] }, zones: { chart } };
      const addons = planned(
        { ...engine, ...own, cilium: { after: ["crds"] }, coredns: { after: ["zones"] } },
        { delivery },
      );
      assert.deepEqual(
        addons.slice(0, 6).map((each) => `${each.name} ${each.delivery}`),
        ["first", "crds", "gateway-api", "cilium", "zones", "coredns"].map((name) => `${name} direct`),
      );
    });

    it(`add objects in the add-on's namespace, after their CRDs, with ${delivery}`, () => {
      const manifests = [monitor, object("storage.k8s.io/v1", "StorageClass"), object("example.net/v1", "Job"), secret];
      const addons = planned({ ...engine, crds, reloader: { namespace: "tools", manifests } }, { delivery });
      const { objects, secrets } = named("reloader", addons);
      assert.deepEqual(
        objects.map(({ metadata }) => metadata.namespace),
        ["tools", undefined, "tools"],
      );
      assert.deepEqual(
        secrets.map(({ namespace }) => namespace),
        ["tools"],
      );
      assert.ok(waitsFor("reloader", "crds", addons));
      const rendered = Object.values(repositoryPart(factsOf("sol"), addons).files).join();
      assert.equal(rendered.includes("kind: ServiceMonitor"), delivery !== "direct");
    });
  }

  it("put an own add-on before storage, which the others still wait for", () => {
    const addons = planned({ crds, shop: { chart }, openebs: { after: ["crds"] } });
    assert.deepEqual([waitsFor("openebs", "crds", addons), waitsFor("shop", "openebs", addons)], [true, true]);
  });

  it("allow the operator of CRDs that precede the network", () => {
    planned({
      crds,
      cilium: { after: ["crds"], manifests: [monitor] },
      openebs: { settings: { defaultClass: true } },
      "kube-prometheus-stack": true,
    });
  });

  it("protect a PVC next to a chart that is never uninstalled", () => {
    const context = { cluster: "sol", addons: planned({}), catalogue: catalogue(), allowDataLoss: [] };
    const claim = { name: "flows", namespace: "kube-system" };
    const deletion = { ...claim, kind: "PersistentVolumeClaim", resource: "sol-cilium-persistentvolumeclaim-flows" };
    assert.ok(deletionRiskOf(deletion, context)?.isLost({ isBound: true, claim } as Volume));
  });

  const mistakes: [object, RegExp][] = [
    [{ cilium: { after: ["crds"] } }, /^addons.cilium.after\[0\]: /],
    [{ spegel: { after: ["reloader"] } }, /needs add-on reloader, .*enable reloader/],
    [
      { cilium: { after: ["reloader"] }, reloader: true },
      /cilium -> reloader -> cilium .remove reloader from addons.cilium.after;/,
    ],
    [
      { cilium: { manifests: [object("cert-manager.io/v1", "Issuer")] }, "cert-manager": true },
      /move the objects in addons.cilium.manifests that need cert-manager/,
    ],
    [
      { cilium: { after: ["crds"] }, crds: { chart, delivery: "flux" }, flux: true },
      /^addons.crds.delivery: .*cilium waits for it/,
    ],
    [
      { "cert-manager": { manifests: [object("cert-manager.io/v1", "ClusterIssuer", "cluster-ca")] } },
      /repeats the ClusterIssuer cluster-ca/,
    ],
    [{ reloader: { manifests: [{ ...secret, stringData: { a: "b" } }] } }, /is a Secret in plain text/],
    [{ reloader: { manifests: [secret], existingSecrets: true } }, /is not created with existingSecrets/],
  ];
  for (const [addons, message] of mistakes) {
    it(`are refused once: ${message.source}`, () => {
      const problems = planAddons(configOf({ addons }), factsOf("sol")).problems.map(sentence);
      assert.equal(problems.length, 1, problems.join("\n"));
      assert.match(problems.join(), message);
    });
  }
});
