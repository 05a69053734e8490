import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { renderStack } from "../../../../src/features/gitops/cli/render/render-stack.ts";
import { TeamSite } from "../../support/team-site.ts";

describe("examples/sveltos-flux, deployed by commits", function () {
  this.timeout(1_800_000);
  const site = new TeamSite("sveltos-flux");
  after(() => site.remove());

  const editBlog = (change: object) =>
    site.edit("hub", ({ downstream }) => {
      downstream.clusters.blog = { ...downstream.clusters.blog, ...change };
    });
  const vms = (cluster: string): number =>
    Object.values(site.world().parts.proxmox?.vms ?? {}).filter(({ config }) =>
      String(config.name).startsWith(`${cluster}-`),
    ).length;
  const routeOf = (cluster: string) =>
    site.cluster().objects[`Ingress.networking.k8s.io/${cluster}/kube-${cluster}`]?.spec.rules[0].host;
  const status = async (): Promise<string> => String((await site.succeed("status hub")).hub?.warnings);
  const up = async () =>
    (await site.run("up hub --only", undefined, { skipUpToDate: true, previewFirst: false })).stacks[0];

  it("runs the add-ons that the labels select, and an application that needs them", async () => {
    await site.followPage();
    await site.wait("hub", 300, 300);
    site.assertRuns("flux-system ingress-nginx minio openbao powerdns projectsveltos");
    site.assertRuns(
      "capsule-system cert-manager csi-proxmox external-secrets flux-system ingress-nginx monitoring podinfo",
      "shop",
    );
    const { objects } = site.cluster("shop");
    assert.ok(Object.values(objects).some(({ kind }) => kind === "CiliumL2AnnouncementPolicy"));
    assert.ok(objects["Tenant.capsule.clastix.io//catalog"]?.spec.namespaceOptions.forbiddenLabels);
    assert.equal(objects["Certificate.cert-manager.io/podinfo/podinfo"]?.status?.conditions[0].status, "True");
    assert.deepEqual([vms("shop"), routeOf("shop")], [3, "kube.shop.k8s.example.net"]);
  });

  it("creates a cluster, and keeps the machines of the other", async () => {
    const shop = site.machines("shop");
    editBlog({ id: 2, workers: 1 });
    site.edit("hub", (config) => {
      config.acceptRisks = { ...config.acceptRisks, "downstream-proxmox-csi": true };
    });
    await site.merge();
    assert.deepEqual([vms("blog"), routeOf("blog"), site.machines("shop")], [2, undefined, shop]);
    assert.ok(site.cluster("blog").objects["DaemonSet.apps/kube-system/cilium"]);
    assert.deepEqual((await site.succeed("up hub --only")).hub?.changes, []);
  });

  it("downloads one boot image, and bootstraps every cluster once", () => {
    const { counters } = site.world();
    assert.equal(counters["proxmox.POST /nodes/{node}/storage/{storage}/download-url"], 1, "one release, one storage");
    assert.equal(counters["proxmox.POST /nodes/{node}/qemu"], 7, "one request creates a VM, or the template");
    const bootstraps = site
      .recordsSince(0, "etcd.bootstrap")
      .map(({ details }) => `${details?.cluster} ${details?.etcdClusters}`);
    assert.deepEqual(bootstraps, ["hub 1", "shop 1", "blog 1"]);
  });

  it("installs Capsule for a new label, creates the route to its proxy, and adds a worker", async () => {
    editBlog({ labels: { capsule: "true" }, workers: { min: 2, max: 3 } });
    await site.merge();
    await site.wait("hub", 300, 300);
    site.assertRuns("capsule-system", "blog");
    assert.deepEqual([vms("blog"), routeOf("blog")], [3, "kube.blog.k8s.example.net"]);
  });

  it("keeps a control plane if a commit has a wrong flag of the API server", async () => {
    const planes = () => site.machines("blog").filter((name) => name.includes("control-plane"));
    const old = planes();
    editBlog({ patches: [{ cluster: { apiServer: { extraArgs: { "event-tll": "2h" } } } }] });
    await assert.rejects(site.merge(), /does not work: the API server on .*it was removed/);
    assert.match(await status(), /cluster blog waits for `up` \(change of their settings\)/);
    editBlog({ patches: [] });
    await site.merge();
    await site.wait("hub", 1200);
    assert.deepEqual(planes(), old);
    assert.doesNotMatch(await status(), /control plane(s| nodes)/);
  });

  it("upgrades a cluster in the first `up` after a push by hand, although no stack file has changed since the last one", async () => {
    const old = site.machines("blog");
    site.edit("shared", (config) => {
      config.releases.next = { ...config.releases.stable, kubernetes: "1.36.8" };
    });
    editBlog({ release: "next" });
    await site.merge([]);
    assert.equal((await up())?.failure, undefined);
    // The lab has its own records of images, which users commit.
    cpSync(join(site.folder, ".orrery/lab/work/vendor/images"), join(site.folder, "vendor/images"), {
      recursive: true,
    });
    await site.push((to) => renderStack({ verb: "render", stack: "hub", to, json: false }, site.folder));
    await site.wait("hub", 130, 1200);
    assert.deepEqual(site.machines("blog"), old, "the workers wait too");
    const inBlog = (change: (objects: Record<string, object>) => void): void =>
      site.changeWorld((world) => change(site.cluster("blog", world).objects));
    inBlog((objects) => {
      const spec = { hostPath: { path: "/var/library" }, persistentVolumeReclaimPolicy: "Retain" };
      objects["PersistentVolume.//library"] = {
        apiVersion: "v1",
        kind: "PersistentVolume",
        metadata: { name: "library" },
        spec,
      };
    });
    const { stacks } = await site.run("preview hub --only", undefined, { skipUpToDate: true });
    assert.match(String(stacks[0]?.warnings), /the last step of `up` will fail: .*library/);
    assert.match(JSON.stringify((await up())?.failure), /will not delete machines of the cluster blog.*library/);
    inBlog((objects) => delete objects["PersistentVolume.//library"]);
    assert.match(
      String(stacks[0]?.warnings),
      /blog replaces machines, one at a time: blog-control-plane-\w+ \(Kubernetes v1.35.12 -> v1.36.8\)/,
    );
    const mark = site.mark();
    assert.equal((await up())?.failure, undefined);
    await site.pass(1200);
    assert.deepEqual(
      site.machines("blog").filter((name) => old.includes(name)),
      [],
    );
    assert.deepEqual([vms("blog"), site.recordsSince(mark, "machine.scale-down")], [3, []]);
    assert.equal((await up())?.upToDate, true);
  });

  it("has no trace of a cluster that was deleted by a commit that allows it", async () => {
    site.edit("hub", ({ downstream }) => delete downstream.clusters.blog);
    await assert.rejects(site.merge(), /would delete all machines and their data/);
    assert.equal(vms("blog"), 3);
    site.edit("hub", (config) => Object.assign(config, { allowDataLoss: ["downstream/blog"] }));
    await site.merge();
    await site.wait("hub", 130, 1200);
    assert.deepEqual([vms("blog"), vms("shop")], [0, 3]);
    // Flux keeps the namespace, whose credentials delete the machines. The manual tells the user to delete it.
    await site.kubectl("hub", "delete namespaces blog --wait=false");
    await site.wait("hub", 130);
    assert.deepEqual(
      Object.keys(site.cluster().objects).filter((key) => key.includes("blog")),
      [],
    );
    assert.deepEqual((await site.succeed("up hub --only")).hub?.changes, []);
  });
});
