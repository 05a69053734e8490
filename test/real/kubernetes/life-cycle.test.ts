/** The life of the cluster `luna` of examples/fleet with plain `pulumi`, and with a user's own resources in `index.ts`. */
import assert from "node:assert/strict";
import { RealApiSite, useSite } from "./support/real-api-site.ts";
import { driftOf, revisions } from "./support/releases.ts";
import { setShop } from "./support/shop.ts";

const deployment = (namespace: string, name: string): string =>
  `/apis/apps/v1/namespaces/${namespace}/deployments/${name}`;

describe("the life of luna with plain pulumi and a real Kubernetes API", function () {
  const site = new RealApiSite();
  site.addStack("luna");
  useSite(this, site);

  const up = (flags = "--skip-preview") => site.pulumi(`up --stack luna --yes ${flags}`);
  const imageOf = async (path: string): Promise<string | undefined> =>
    (await site.api.get(path))?.spec.template.spec.containers[0].image;
  const settings = async () =>
    (await site.api.list("/api/v1/namespaces/default/configmaps"))
      .filter(({ metadata }) => metadata.name.startsWith("settings-"))
      .map(({ metadata, data }) => ({ name: metadata.name, data }));
  const setSettings = (color: string): void =>
    site.setResources(`new k8s.core.v1.ConfigMap("settings", { data: { color: "${color}" } }, options);`);

  it("deploys the add-ons, their objects and the user's resources in the first up", async () => {
    site.setAddons({ "cert-manager": { chart: { version: "v1.20.3" } } });
    setShop(site);
    setSettings("red");
    await site.pulumi("stack init shared");
    await site.pulumi("up --stack shared --yes --skip-preview");
    await site.pulumi("stack init luna");
    await up("--diff");
    assert.deepEqual(await revisions(site), {
      "cert-manager": 1,
      cilium: 1,
      coredns: 1,
      "external-secrets": 1,
      "gateway-api": 1,
      "kubelet-csr-approver": 1,
      "metrics-server": 1,
      shop: 1,
    });
    const [pool] = await site.api.list("/apis/cilium.io/v2/ciliumloadbalancerippools");
    assert.match(JSON.stringify(pool?.spec), /fd00:102:1b::/);
    assert.equal((await site.api.get("/api/v1/namespaces/shop/persistentvolumeclaims/data"))?.status.phase, "Bound");
    assert.equal((await settings()).length, 1);
  });

  it("has an empty preview", async () => {
    const { text } = await site.pulumi("preview --stack luna --expect-no-changes");
    assert.doesNotMatch(text, /warning: (?!add-on cert-manager: Orrery has not tested)/);
  });

  it("upgrades one chart, removes another, and updates the user's object in place", async () => {
    const [before, [{ name }]] = [await revisions(site), await settings()];
    site.setAddons({ "cert-manager": { chart: { version: "v1.21.1" } }, "metrics-server": false });
    setSettings("blue");
    await up("--diff");
    const { "metrics-server": _, ...others } = before;
    assert.deepEqual(await revisions(site), { ...others, "cert-manager": 2 });
    assert.match(String(await imageOf(deployment("cert-manager", "cert-manager"))), /:v1\.21\.1$/);
    assert.equal(await site.api.get(deployment("kube-system", "metrics-server")), undefined);
    assert.deepEqual(await settings(), [{ name, data: { color: "blue" } }]);
  });

  it("names and repairs changes by kubectl and helm, and leaves the other releases alone", async () => {
    const [before, web] = [await revisions(site), deployment("shop", "web")];
    await site.api.delete(deployment("kube-system", "coredns"));
    await site.tool("kubectl set image deployment/web *=by-hand:1 --namespace shop");
    await site.tool("helm uninstall kubelet-csr-approver --namespace kube-system");
    await site.tool("helm rollback cert-manager 1 --namespace cert-manager");
    const found = (await driftOf(site, 3)).join("\n");
    for (const each of [/Deployment.*coredns/, /Deployment.*web/, /kubelet-csr-approver/, /cert-manager/]) {
      assert.match(found, each);
    }
    await site.orrery("up luna --refresh");
    assert.ok(await site.api.get(deployment("kube-system", "coredns")));
    assert.equal(await imageOf(web), "registry.example.net/web:1");
    assert.match(String(await imageOf(deployment("cert-manager", "cert-manager"))), /:v1\.21\.1$/);
    // Single objects are restored without Helm, because an upgrade would run the hooks of their chart.
    assert.deepEqual(await revisions(site), { ...before, "cert-manager": 4 });
    assert.deepEqual(await driftOf(site, 0), []);
  });

  it("is destroyed", async () => {
    await site.pulumi("destroy --stack luna --yes --skip-preview --run-program");
    assert.deepEqual(site.world().parts.proxmox?.vms, {});
    const { deployment: state } = JSON.parse((await site.pulumi("stack export --stack luna")).stdout);
    assert.deepEqual(state.resources ?? [], []);
  });
});
