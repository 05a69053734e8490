import assert from "node:assert/strict";
import { byHand } from "../support/by-hand.ts";
import { TestSite } from "../support/site.ts";

function change(site: TestSite, key: string, fields: object): void {
  site.changeWorld(({ parts }) => void Object.assign(parts.talos?.machines[key] ?? assert.fail(), fields));
}

describe("the only control plane, if its Talos API is silent", () => {
  const site = TestSite.onBareMetal();
  after(() => site.remove());

  it("gets no spare until Kubernetes is silent too", async () => {
    const node = { name: "one", suffix: 11, role: "controlplane", installDisk: "/dev/sda", releaseExtensions: false };
    const set = (keys: object) =>
      site.edit("home", (config) => Object.assign(config, { addons: {}, metal: [{ ...node, ...keys }] }));
    set({ macAddress: "02:00:00:00:00:11" });
    await site.succeed("up home");
    change(site, "metal/02:00:00:00:00:11", { apiFault: "unreachable" });
    set({ macAddress: "02:00:00:00:00:99", maintenanceAddress: "10.0.60.111" });
    await assert.rejects(site.replace("home", "one"), /cannot replace one: .*one is ready in Kubernetes/);
    await assert.rejects(site.succeed("up home --only"), /one is ready in Kubernetes/);
    change(site, "metal/02:00:00:00:00:11", { phase: "off" });
    await assert.rejects(site.succeed("up home --only"), /has lost its data/);
  });
});

describe("a silent VM whose data disk is locked to its system disk", () => {
  const site = new TestSite(["shared", "x"], "../test/lab/cases/longhorn-last-replica");
  after(() => site.remove());

  it("is not replaced", async () => {
    const encryption = { provider: "luks2", keys: [{ slot: 0, nodeID: {}, lockToState: true }] };
    const provisioning = { diskSelector: { match: "!system_disk" }, minSize: "1GiB" };
    const wk = {
      count: 1,
      dataDisksGiB: [10],
      userVolumes: [{ name: "data", diskMatch: "!system_disk", minSizeGiB: 1 }],
      patches: [{ apiVersion: "v1alpha1", kind: "UserVolumeConfig", name: "data", provisioning, encryption }],
    };
    site.edit("x", (config) => Object.assign(config, { addons: {}, workers: { wk } }));
    await site.deploy("x");
    await byHand(site, "x", ({ api }) => {
      const matchExpressions = [{ key: "kubernetes.io/hostname", operator: "In", values: ["xwk01"] }];
      const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions }] } };
      const object = { apiVersion: "v1", metadata: { name: "db" } };
      api.create({ ...object, kind: "PersistentVolume", spec: { local: { path: "/var/mnt/data/db" }, nodeAffinity } });
      api.create({ ...object, kind: "PersistentVolumeClaim", spec: { volumeName: "db" } });
    });
    change(site, "vm/50021", { apiFault: "unreachable" });
    await assert.rejects(site.replace("x", "xwk01"), /lockToState.* default\/db/);
  });
});
