import assert from "node:assert/strict";
import { judge, object, planOf, route, service } from "./site.ts";

describe("the guard of used objects, with planned charts", () => {
  const issuer = object("cert-manager.io/v1/ClusterIssuer", "testing");
  const certificate = object("cert-manager.io/v1/Certificate", "shop/web", {
    issuerRef: { kind: "ClusterIssuer", name: "testing" },
  });
  const chart = { repository: "https://charts.example.net", name: "pki", version: "1.0.0" };
  const manifests = (...objects) => objects.map(({ status: _, ...each }) => JSON.parse(JSON.stringify(each)));
  const before = planOf({ "cert-manager": { manifests: manifests(issuer) } });
  const after = planOf({ "cert-manager": true, pki: { chart } });
  const rendering = (addon: string, ...objects) => ({ readChart: async ({ name }) => (name === addon ? objects : []) });

  it("lets an issuer move from the manifests into a chart", async () => {
    const { refusal, warnings } = await judge(before, after, [certificate], rendering("pki", issuer));
    assert.deepEqual([refusal, warnings], ["", []]);
  });

  const hook = object("cert-manager.io/v1/ClusterIssuer", "testing", {}, { annotations: { "helm.sh/hook": "test" } });
  const others = { "another issuer": object("cert-manager.io/v1/ClusterIssuer", "other"), "a hook": hook };
  for (const [what, rendered] of Object.entries(others)) {
    it(`refuses that if the chart only has ${what}`, async () => {
      assert.match((await judge(before, after, [certificate], rendering("pki", rendered))).refusal, /lose its issuer/);
    });
  }

  it("refuses that for a chart of Argo CD, which does not keep the manifest from being deleted", async () => {
    const argocd = { settings: { repository: { url: "https://git.example.net/clusters.git" } } };
    const next = planOf({ "cert-manager": true, argocd, pki: { chart, delivery: "argocd" } });
    assert.match((await judge(before, next, [certificate], rendering("pki", issuer))).refusal, /lose its issuer/);
  });

  it("refuses a class that Helm would delete with its old release", async () => {
    const nginx = object("networking.k8s.io/v1/IngressClass", "nginx");
    const ingress = object("networking.k8s.io/v1/Ingress", "shop/web", { ingressClassName: "nginx" });
    const [old, next] = [planOf({ "ingress-nginx": true }), planOf({ pki: { chart } })];
    assert.match((await judge(old, next, [ingress], rendering("pki", nginx))).refusal, /lose its controller/);
  });

  it("only renders an unchanged chart of the catalogue if it has adopted the object", async () => {
    const next = planOf({ "cert-manager": true });
    const options = rendering("cert-manager", issuer);
    assert.match((await judge(before, next, [certificate], options)).refusal, /lose its issuer/);
    const annotations = { "meta.helm.sh/release-name": "cert-manager" };
    const provided = [{ ...issuer, metadata: { ...issuer.metadata, annotations } }];
    assert.equal((await judge(before, next, [certificate], { ...options, provided })).refusal, "");
  });

  it("renders nothing if no object uses the issuer", async () => {
    assert.equal((await judge(before, after, [], { readChart: () => assert.fail() })).refusal, "");
  });

  it("counts the addresses of a chart's pool", async () => {
    const pool = object("cilium.io/v2/CiliumLoadBalancerIPPool", "more", { blocks: [{ cidr: "192.168.7.208/28" }] });
    const [old, next] = [planOf(), planOf({ pki: { chart } }, "192.168.7.200-192.168.7.207")];
    const users = [service("home/broker", "192.168.7.215")];
    assert.match((await judge(old, next, users)).refusal, /lose its address/);
    assert.equal((await judge(old, next, users, rendering("pki", pool))).refusal, "");
  });

  it("compares the listeners of a Gateway that moves, in the namespace of the release", async () => {
    const gateway = (place: string, port: number) =>
      object("gateway.networking.k8s.io/v1/Gateway", place, { listeners: [{ name: "http", protocol: "HTTP", port }] });
    const old = planOf({ shop: { manifests: manifests(gateway("shop/public", 80)) } });
    const refusalWith = async (port: number) => {
      const options = rendering("shop", gateway("public", port));
      return (await judge(old, planOf({ shop: { chart } }), [route({ namespace: "shop" })], options)).refusal;
    };
    assert.equal(await refusalWith(80), "");
    assert.match(await refusalWith(8080), /cannot change the Gateway shop\/public/);
  });
});
