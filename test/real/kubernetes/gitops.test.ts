/**
 * `npm run test:real:kubernetes -- --gitops` deploys commits with the workflow's commands, the real Kubernetes provider, and real
 * Argo CD and Flux. Pulumi installs their charts, and their programs run as processes with the roles of these charts.
 * argocd opens its metrics port on all addresses.
 * test/real/servers/servers.ts describes the variables for logs and for local charts.
 * @needs etcd kube-apiserver kubectl kube-controller-manager kube-scheduler helm git openssl redis-server argocd
 * @needs source-controller helm-controller kustomize-controller charts
 */
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import type { ApiObject } from "./support/api.ts";
import { type Engine, GitSite, until, url } from "./support/git-site.ts";

const [older, newer] = ["v1.20.3", "v1.21.1"];
const charts = [
  ...[older, newer].map((version) => ({ repository: "https://charts.jetstack.io", name: "cert-manager", version })),
  { repository: "https://stakater.github.io/stakater-charts", name: "reloader", version: "2.2.16" },
];
const appsFolders = { argocd: "clusters/luna/apps", flux: "clusters/luna/flux/apps" };

const controller = "/apis/apps/v1/namespaces/cert-manager/deployments/cert-manager";
const definition = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/certificates.cert-manager.io";
const issuer = "/apis/cert-manager.io/v1/clusterissuers/cluster-ca";
const reloaders = "/apis/apps/v1/namespaces/reloader/deployments";
const certificate = (name: string): string => `/apis/cert-manager.io/v1/namespaces/default/certificates/${name}`;

function setPlatform(site: GitSite, delivery: Engine, version: string): void {
  const repository = { url, takesOver: true, ...(delivery === "flux" ? { appsPath: appsFolders.flux } : {}) };
  site.setAddons({
    [delivery]: { settings: { repository } },
    "cert-manager": { delivery, chart: { version }, settings: { gatewayApi: false } },
    reloader: { delivery, chart: { version: "2.2.16" } },
  });
}

/** Adds an application that needs a CRD of cert-manager. */
function addApplication(site: GitSite, engine: Engine, name: string): void {
  const issuerRef = { kind: "ClusterIssuer", name: "cluster-ca" };
  const object = {
    apiVersion: "cert-manager.io/v1",
    kind: "Certificate",
    metadata: { name, namespace: "default" },
    spec: { secretName: name, dnsNames: [`${name}.example.net`], issuerRef },
  };
  site.write(`${appsFolders[engine]}/${name}.yaml`, stringify(object));
}

/** Does not wait, because a job must not end before its add-ons run. */
async function assertRuns({ api }: GitSite, version: string): Promise<void> {
  const { spec, status } = (await api.get(controller)) ?? assert.fail("cert-manager is not installed");
  assert.equal(spec.template.spec.containers[0].image.split(":")[1], version);
  assert.deepEqual([status.updatedReplicas, status.availableReplicas], [1, 1]);
  assert.equal((await api.get(definition))?.metadata.labels?.["app.kubernetes.io/version"], version);
  assert.ok(await api.get(issuer));
  assert.equal((await api.list(reloaders)).length, 1);
}

for (const engine of ["argocd", "flux"] as const) {
  describe(`a new site with ${engine}`, () => {
    let site: GitSite;
    before(async () => {
      site = await GitSite.open(engine, charts);
    });
    after(() => site?.stop());

    it("comes up from a repository whose application needs the CRD of an add-on", async () => {
      setPlatform(site, engine, older);
      addApplication(site, engine, "shop");
      await site.merge();
      await site.job("shared");
      await site.job();
      await assertRuns(site, older);
      await until("the application exists", () => site.api.get(certificate("shop")));
    });

    it("upgrades a chart with one commit", async () => {
      const uids = (): Promise<string[]> =>
        Promise.all(
          [controller, definition, certificate("shop")].map(async (path) => (await site.api.get(path)).metadata.uid),
        );
      const before = await uids();
      setPlatform(site, engine, newer);
      await site.merge();
      await site.job();
      await assertRuns(site, newer);
      assert.deepEqual(await uids(), before);
    });

    it("is healthy afterwards", async () => {
      assert.match((await site.orrery("status luna")).stdout, /\bhealthy/);
    });

    it("removes an add-on with one commit", async () => {
      site.setAddons({ reloader: false });
      await site.merge();
      await site.job();
      assert.deepEqual(await site.api.list(reloaders), []);
      assert.doesNotMatch(await site.tool("kubectl get clusterroles --output name"), /reloader/);
    });
  });
}

describe("a site of Orrery 1.3 with Argo CD", () => {
  const tarball = process.env.ORRERY_TEST_PREVIOUS;
  const applications = "/apis/argoproj.io/v1alpha1/namespaces/argocd/applications";
  let site: GitSite;
  let deployed: Record<string, string>;

  /** Waits until an Application has applied the newest commit. Returns its objects. */
  async function synced(name: string): Promise<string[]> {
    const path = `${applications}/${name}`;
    const [head] = (await site.tool("git ls-remote origin main")).split("\t");
    await site.api.patch(path, { metadata: { annotations: { "argocd.argoproj.io/refresh": "normal" } } });
    const isDone = ({ operation, status }: ApiObject): boolean =>
      !operation &&
      status?.sync?.revision === head &&
      status.sync.status === "Synced" &&
      status.health.status === "Healthy";
    await until(`${name} is synced`, async () => isDone(await site.api.get(path)));
    const resources: { kind: string; name: string }[] = (await site.api.get(path)).status.resources;
    return resources.map((each) => `${each.kind} ${each.name}`);
  }

  async function lostObjects(): Promise<string[]> {
    const now = await site.uids();
    return Object.keys(deployed).filter((key) => now[key] !== deployed[key]);
  }

  before(async function () {
    if (!tarball) this.skip();
    site = await GitSite.open("argocd", charts);
  });
  after(() => site?.stop());

  it("has one Application for the add-ons and the applications", async () => {
    setPlatform(site, "argocd", older);
    await site.upWith(tarball);
    await site.previous(`render luna --to ${site.folder}`);
    await site.merge();
    await synced("apps");
    // In the first commit, the applications would have blocked the add-ons.
    for (const name of ["blog", "shop"]) addApplication(site, "argocd", name);
    await site.merge();
    const objects = await synced("apps");
    assert.ok(objects.includes("Application cert-manager") && objects.includes("Certificate shop"));
    await assertRuns(site, older);
    deployed = await site.uids();
    assert.ok(deployed["Deployment cert-manager/cert-manager"] && deployed["Certificate default/shop"]);
  });

  it("moves the add-ons to their own Application, and deletes no object", async () => {
    await site.job("shared");
    await site.job();
    assert.ok((await synced("orrery-platform")).includes("Application cert-manager"));
    assert.deepEqual(await synced("apps"), ["Certificate blog", "Certificate shop"]);
    assert.deepEqual(await lostObjects(), []);
    console.log(`      ${Object.keys(deployed).length} objects have kept their UID`);
  });

  it("prunes only a deleted application afterwards", async () => {
    rmSync(join(site.folder, appsFolders.argocd, "blog.yaml"));
    await site.merge();
    await synced("apps");
    assert.deepEqual(await lostObjects(), ["Certificate default/blog"]);
  });
});
