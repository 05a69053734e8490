import assert from "node:assert/strict";
import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import metricsServer from "../../../../src/catalogue/metrics-server.ts";
import { TeamSite } from "../../support/team-site.ts";

describe("examples/harvester, deployed by commits", function () {
  this.timeout(1_800_000);
  const site = new TeamSite("harvester");
  after(() => site.remove());

  const editCluster = (name: string, change: object) =>
    site.edit("platform", ({ downstream }) => {
      downstream.clusters[name] = { ...downstream.clusters[name], ...change };
    });
  const sizes = (cluster: string): string[] =>
    Object.entries(site.world().parts.harvester ?? {})
      .flatMap(([id, { cpu, memory }]) => (id.includes(`/${cluster}-`) ? `${cpu} ${memory}` : []))
      .sort();
  const counts = (): number[] => ["media", "dev", "games"].map((name) => sizes(name).length);
  const kept = (cluster: string, old: string[]): string[] =>
    site.machines(cluster).filter((name) => old.includes(name));
  const settle = () => site.wait("platform", 200, 600, 600);

  it("runs the platform, and two clusters from Crossplane with their applications", async () => {
    const transcript = await site.followPage();
    assert.match(transcript, /dev-workers-\w+ is ready, Talos v1\.14\.1, Kubernetes 1\.36\.8/);
    await settle();
    site.assertRuns(
      "argocd cnpg-system crossplane-system istio-system longhorn-system monitoring openbao tinkerbell zitadel",
    );
    site.assertRuns("argocd monitoring plex", "media");
    site.assertRuns("argocd crossplane-system monitoring podinfo", "dev");
    assert.deepEqual([sizes("media"), counts()], [Array(3).fill("4 8192Mi"), [3, 2, 0]]);
    assert.ok(site.cluster().objects["TenantCluster.platform.orrery/media/media"]);
    for (const name of [undefined, "media", "dev"]) {
      assert.deepEqual(site.failedApplications(name), []);
      assert.ok(site.cluster(name).objects["ClusterRoleBinding.rbac.authorization.k8s.io//login-cluster-admin"], name);
    }
    const { objects } = site.cluster("media");
    const claim = objects["PersistentVolumeClaim./plex/plex"];
    assert.deepEqual([claim?.status?.phase, claim?.spec.storageClassName], ["Bound", "harvester"]);
    assert.equal(objects["Certificate.cert-manager.io/plex/plex"]?.status?.conditions[0].status, "True");
    assert.ok(objects["Deployment.apps/argocd/argocd-agent"]);
  });

  it("makes an Application of a new file, and installs a PlatformService, without a run of Orrery", async () => {
    const { repository, name } = metricsServer.chart;
    const service = {
      apiVersion: "platform.orrery/v1alpha1",
      kind: "PlatformService",
      metadata: { name, namespace: "media" },
      spec: { chart: { repository, name, version: "3.14.0" }, namespace: "metrics" },
    };
    await site.push((to) => {
      cpSync(join(to, "clusters/dev/apps"), join(to, "clusters/media/apps"), { recursive: true });
      writeFileSync(join(to, "clusters/platform/apps/metrics.yaml"), JSON.stringify(service));
    });
    await settle();
    site.assertRuns("metrics plex podinfo", "media");
    assert.ok(site.cluster("media").objects["Application.argoproj.io/argocd/media-apps-podinfo.yaml"]);
  });

  it("changes the platform, creates a cluster and scales the others in one commit", async () => {
    const media = site.machines("media");
    site.edit("platform", ({ addons }) => Object.assign(addons, { "trust-manager": true }));
    // In the lab, machines on Harvester have no Talos API, which `up` needs to replace control planes.
    site.edit("platform", ({ downstream }) => Object.assign(downstream, { controlPlaneUpdates: "provider" }));
    editCluster("games", { id: 3, infrastructure: "harvester", release: "tenants", workers: 1, apps: "none" });
    editCluster("media", { controlPlanes: 3, workers: 3 });
    editCluster("dev", { workers: { min: 2, max: 3 } });
    await site.merge();
    await settle();
    assert.deepEqual([counts(), kept("media", media)], [[6, 3, 2], media]);
    assert.ok(site.cluster("games").objects["DaemonSet.apps/kube-system/cilium"]);
    assert.ok(site.cluster().workloads["Deployment.apps/cert-manager/trust-manager"]?.readyAtMs);
  });

  it("upgrades a cluster, and resizes its control planes", async () => {
    const [media, dev] = [site.machines("media"), site.machines("dev")];
    site.edit("shared", ({ releases }) => {
      releases.next = { ...releases.tenants, kubernetes: "1.36.9" };
    });
    site.edit("platform", ({ downstream }) => Object.assign(downstream.harvester.images, { next: "default/talos" }));
    editCluster("media", { release: "next", controlPlanes: { count: 3, cores: 8 } });
    await site.merge();
    await settle();
    assert.deepEqual([kept("media", media), site.machines("dev")], [[], dev]);
    assert.deepEqual(sizes("media"), [...Array(3).fill("4 8192Mi"), ...Array(3).fill("8 8192Mi")]);
    const { objects } = site.cluster();
    for (const name of site.machines("media"))
      assert.equal(objects[`Machine.cluster.x-k8s.io/media/${name}`]?.spec.version, "v1.36.9");
    site.assertRuns("plex", "media");
  });

  it("replaces a failed worker", async () => {
    const old = site.machines("media");
    const failed = old.find((name) => name.includes("workers")) ?? assert.fail();
    site.changeWorld(({ parts }) => delete parts.harvester?.[`orrery/${failed}`]);
    await settle();
    assert.deepEqual([kept("media", old), counts()], [old.filter((name) => name !== failed), [6, 3, 2]]);
  });

  it("creates a cluster again that was deleted by hand, with its applications", async () => {
    const old = site.machines("dev");
    await site.kubectl("platform", "delete clusters.cluster.x-k8s.io dev -n dev --wait=false");
    await settle();
    await settle();
    assert.deepEqual([kept("dev", old), counts()], [[], [6, 3, 2]]);
    site.assertRuns("podinfo", "dev");
  });

  it("only deletes a cluster if the commit allows it", async () => {
    site.edit("platform", ({ downstream }) => delete downstream.clusters.games);
    await assert.rejects(site.merge(), /Argo CD would delete all machines and their data/);
    assert.deepEqual(counts(), [6, 3, 2]);
    site.edit("platform", (config) => Object.assign(config, { allowDataLoss: ["downstream/games"] }));
    await site.merge();
    await settle();
    assert.deepEqual([counts(), site.machines("games")], [[6, 3, 0], []]);
    assert.deepEqual((await site.succeed("up platform --only")).platform?.changes, []);
  });
});
