/** An empty etcd has no record of the PVCs on a NAS, so `recover` asks whether the NAS has survived. */
import assert from "node:assert/strict";
import { byHand } from "../support/by-hand.ts";
import { runCommand } from "../support/command-line.ts";
import { stopVms, withLab } from "../support/outside-pulumi.ts";
import { addBucket } from "../support/recovery-site.ts";
import { TestSite } from "../support/site.ts";

describe("a lost cluster with a PVC on a NAS", function () {
  this.timeout(900_000);
  const site = new TestSite();
  after(() => site.remove());
  const metadata = { name: "library", namespace: "media" };
  const common = { accessModes: ["ReadWriteMany"], storageClassName: "" };
  const nfs = { server: "192.168.1.5", path: "/volume1/media" };
  const volume = {
    ...{ apiVersion: "v1", kind: "PersistentVolume", metadata: { name: "library" } },
    spec: { ...common, capacity: { storage: "1Gi" }, claimRef: metadata, persistentVolumeReclaimPolicy: "Retain", nfs },
  };
  const claim = {
    ...{ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata },
    spec: { ...common, volumeName: "library", resources: { requests: { storage: "1Gi" } } },
  };
  const claimUid = async () => {
    let uid: string | undefined;
    await byHand(site, "luna", ({ api }) => {
      uid = api.get("v1", "PersistentVolumeClaim", "library", "media")?.metadata.uid;
    });
    return uid ?? assert.fail("no PVC");
  };

  it("is only recovered with --etcd, and keeps the PVC with a snapshot", async () => {
    const key = await addBucket(site);
    site.edit("luna", (config) => {
      Object.assign(config, { controlPlanes: { count: 1 }, workers: {}, overrides: {} });
      config.addons = { media: { manifests: [volume, claim] } };
    });
    await site.deploy("luna");
    await runCommand(site, 0, "backup", "luna");
    const before = await claimUid();
    await withLab(site, ({ env }) => stopVms(env, ["lunacp01"], "delete"));
    const { clusters } = await runCommand(site, 1, "recover", "--key", key, "--yes");
    assert.match(clusters[0].reason, /media\/library can be outside the nodes; .* add --etcd latest/);
    await runCommand(site, 0, "recover", "luna", "--etcd", "latest", "--key", key, "--yes");
    assert.equal(await claimUid(), before);
  });
});
