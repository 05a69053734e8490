import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { settledMark } from "../../../src/features/downstream/resources/crossplane/tenant-cluster.ts";
import { hasFunctions } from "../../../src/lab/kubernetes/crossplane/functions.ts";
import type { KubernetesObject } from "../../../src/lab/talos/interface.ts";
import { planned, TenantRig } from "../parts/kubernetes/tenant-rig.ts";

const tenants = "tenantclusters.platform.orrery";

describe("Crossplane in the lab", function () {
  // The program that runs the functions is built once.
  this.timeout(120_000);
  before(function () {
    if (!hasFunctions()) this.skip();
  });

  const plan = (media: Record<string, unknown> = {}) =>
    planned({ writeAs: "tenant-cluster", clusters: { media: { id: 1, ...media } } });

  function tenantOf({ downstream }: ReturnType<typeof planned>): KubernetesObject {
    const tenant = downstream.clusters[0]?.tenant;
    assert.ok(tenant);
    return tenant as unknown as KubernetesObject;
  }

  /** Returns a rig with `media` as a running TenantCluster. */
  async function running(): Promise<TenantRig> {
    const rig = new TenantRig(plan());
    await rig.offer();
    rig.tenant("media");
    rig.ask(tenantOf(plan()));
    await rig.pass(420);
    return rig;
  }

  const settled = (rig: TenantRig) => (rig.get(tenants, "media").status as { settled?: string }).settled;
  const specOf = ({ spec }: KubernetesObject) => spec as Record<string, unknown>;

  it("creates the machines of a TenantCluster, and reports when they match its specification", async () => {
    const rig = new TenantRig(plan());
    await rig.offer();
    rig.tenant("media");
    rig.ask(tenantOf(plan()));
    await rig.pass(30);
    assert.equal(rig.condition(rig.get(tenants, "media"), "Synced").status, "True");
    assert.equal(rig.condition(rig.get(tenants, "media"), "Ready").status, "False");
    assert.equal(settled(rig), undefined);
    await rig.pass(420);
    assert.deepEqual(rig.machines(), ["media-control-plane", "media-workers", "media-workers"]);
    assert.equal(rig.condition(rig.get(tenants, "media"), "Ready").status, "True");
    assert.equal(settled(rig), settledMark(tenantOf(plan()) as never));
    assert.ok(rig.objectsIn("media").includes("DaemonSet.apps/kube-system/cilium"));
  });

  it("sets defaults, and rejects values that the definition does not allow", async () => {
    const rig = new TenantRig(plan());
    await rig.offer();
    rig.tenant("lab");
    const asked = {
      apiVersion: "platform.orrery/v1alpha1",
      kind: "TenantCluster",
      metadata: { name: "lab", namespace: "lab" },
    };
    rig.apply({ ...asked, spec: { id: 5, unknown: true, workers: { count: 1 } } });
    const { id, cores, labels, unknown } = specOf(rig.get(tenants, "lab"));
    assert.deepEqual([id, cores, labels, unknown], [5, 4, {}, undefined]);
    assert.throws(
      () => rig.apply({ ...asked, spec: { id: 15, infrastructure: "cloud" } }),
      /spec\.id: Invalid value: must be <= 14, spec\.infrastructure: Invalid value: must be equal to one of the allowed/,
    );
    assert.throws(() => rig.apply({ ...asked, spec: {} }), /spec: Invalid value: must have required property 'id'/);
  });

  it("scales, replaces machines with a new template, and upgrades control planes before workers", async () => {
    const rig = await running();
    rig.ask(tenantOf(plan({ workers: 3 })));
    await rig.pass(5);
    assert.equal(settled(rig), undefined, "a previous status is ignored");
    await rig.pass(300);
    assert.equal(rig.vms.size, 4);
    const before = new Set(rig.vms);
    rig.ask(tenantOf(plan({ workers: 1, cores: 8 })));
    await rig.pass(420);
    assert.deepEqual(rig.machines(), ["media-control-plane", "media-workers"]);
    assert.ok([...rig.vms].every((name) => !before.has(name)));
    assert.equal(settled(rig), settledMark(tenantOf(plan({ workers: 1, cores: 8 })) as never));
    assert.equal(rig.list("objects.kubernetes.m.crossplane.io").length, 8, "Objects of old templates are gone");
    const made = rig.world.state.records
      .filter(({ kind }) => kind === "machine.create")
      .slice(-2)
      .map(({ subject }) => subject.replace(/-[0-9a-f]{5}$/, ""));
    assert.deepEqual(made, ["media-control-plane", "media-workers"]);
  });

  it("deletes a cluster in the foreground: the TenantCluster exists until its machines are deleted", async () => {
    const rig = await running();
    rig.delete(tenants, "media");
    await rig.pass(10);
    assert.equal(rig.list(tenants).length, 1);
    assert.ok(rig.vms.size > 0);
    await rig.pass(120);
    assert.deepEqual([rig.list(tenants), [...rig.vms]], [[], []]);
    const left = Object.keys(rig.api.state.objects).filter((key) => key.includes("/media/"));
    assert.deepEqual(left, ["Secret./media/media-proxmox"], "everything was deleted");
  });

  it("keeps the machines if a TenantCluster with the option keep is deleted", async () => {
    const rig = await running();
    const before = [...rig.vms];
    const present = rig.get(tenants, "media");
    rig.apply({ ...present, spec: { ...specOf(present), keep: true } });
    await rig.pass(10);
    rig.delete(tenants, "media");
    await rig.pass(120);
    assert.deepEqual(rig.list(tenants), []);
    assert.deepEqual([...rig.vms], before);
    assert.equal(rig.list("clusters.cluster.x-k8s.io").length, 1);
    assert.deepEqual(rig.list("objects.kubernetes.m.crossplane.io"), []);
  });

  it("adopts an existing cluster with its machines", async () => {
    const rig = new TenantRig(plan());
    await rig.offer();
    rig.tenant("media");
    const [direct] = plan().downstream.clusters;
    assert.ok(direct);
    rig.apply(direct.cluster, ...direct.steps.flat());
    await rig.pass(420);
    const before = [...rig.vms];
    assert.equal(before.length, 3);
    const uid = rig.get("clusters.cluster.x-k8s.io", "media").metadata.uid;
    rig.ask(tenantOf(plan()));
    await rig.pass(60);
    assert.equal(settled(rig), settledMark(tenantOf(plan()) as never));
    assert.equal(rig.get("clusters.cluster.x-k8s.io", "media").metadata.uid, uid);
    assert.deepEqual([...rig.vms], before);
  });

  it("cannot control objects of Cluster API, and Cluster API cannot control objects of others", async () => {
    const rig = await running();
    const planes = rig.get("taloscontrolplanes.controlplane.cluster.x-k8s.io", "media-control-plane");
    const [{ kind, controller }] = planes.metadata.ownerReferences as [Record<string, unknown>];
    assert.deepEqual([kind, controller], ["Cluster", true]);
    const rival = { apiVersion: "example.net/v1", kind: "Rival", name: "r", uid: "another", controller: true };
    rig.apply({ ...planes, metadata: { ...planes.metadata, ownerReferences: [rival] } });
    rig.ask(tenantOf(plan({ controlPlanes: 3 })));
    await rig.pass(300);
    assert.equal(rig.machines().filter((name) => name === "media-control-plane").length, 0);
  });

  it("runs the examples in the documentation: a cluster of a tenant, and a service in it", async () => {
    const page = readFileSync(join(import.meta.dirname, "../../../docs/downstream-clusters.md"), "utf8");
    const examples = [...page.matchAll(/```yaml\n(apiVersion: platform[^`]*)```/g)].map(([, text]) =>
      parse(String(text)),
    );
    const [lab, service] = examples;
    assert.deepEqual(
      examples.map(({ kind }) => kind),
      ["TenantCluster", "PlatformService"],
    );
    const rig = new TenantRig(plan());
    await rig.offer();
    rig.tenant("lab");
    rig.ask(lab);
    await rig.pass(420);
    assert.equal(rig.condition(rig.get(tenants, "lab"), "Ready").status, "True");
    assert.deepEqual(rig.machines(), ["lab-control-plane", "lab-workers"]);
    rig.ask(service);
    await rig.pass(120);
    assert.equal(rig.condition(rig.get("platformservices.platform.orrery", "reloader"), "Ready").status, "True");
    assert.ok(rig.objectsIn("lab").includes("Deployment.apps/reloader/reloader"), rig.objectsIn("lab").join(", "));
    rig.delete("platformservices.platform.orrery", "reloader");
    await rig.pass(60);
    assert.ok(!rig.objectsIn("lab").includes("Deployment.apps/reloader/reloader"));
  });

  it("reports a missing permission of the provider", async () => {
    const rig = new TenantRig(plan());
    await rig.offer();
    rig.delete("clusterrolebindings", "orrery-cluster-api");
    rig.tenant("media");
    rig.ask(tenantOf(plan()));
    await rig.pass(60);
    const [object] = rig.list("objects.kubernetes.m.crossplane.io");
    assert.ok(object);
    assert.match(
      rig.condition(object, "Synced").message ?? "",
      /is forbidden: User "system:serviceaccount:crossplane-system/,
    );
    assert.equal(rig.vms.size, 0);
  });
});
