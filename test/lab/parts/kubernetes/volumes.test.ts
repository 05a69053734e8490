import assert from "node:assert/strict";
import { releaseToken } from "../../../../src/lab/kubernetes/release.ts";
import type { Properties } from "../../../../src/lab/protocol/properties.ts";
import { annotated } from "../../../../src/model/annotated.ts";
import { openRig, type Rig } from "./rig.ts";

describe("volumes of the lab's Kubernetes", () => {
  let rig: Rig;
  beforeEach(async () => {
    rig = await openRig();
    rig.kubernetes.api("luna").create({ apiVersion: "v1", kind: "Namespace", metadata: { name: "data" } });
  });

  const install = (chart: "cloudnative-pg" | "longhorn" | "minio", values: Properties = {}) =>
    rig.create(releaseToken, rig.release(chart, { namespace: "data", skipAwait: true, values }));
  const uninstall = (chart: "longhorn" | "minio") =>
    rig.type(releaseToken).delete(`data/${chart}`, rig.release(chart, { namespace: "data" }), {}, rig.context);
  const phases = (resource: string) =>
    (rig.kubernetes.list("luna", resource) ?? []).map(({ metadata, status }) => [
      metadata.name.replace(/^pvc-.*/, "pvc"),
      (status as { phase: string } | undefined)?.phase,
    ]);
  const deleted = () =>
    rig.world.state.records.filter(({ kind }) => kind === "volume.delete").map(({ subject }) => subject);

  it("are bound to the claims of a StatefulSet, and kept when its chart is uninstalled", async () => {
    await install("longhorn");
    await install("minio", { mode: "distributed", replicas: 2, persistence: {} });
    const bound = [
      ["export-minio-0", "Bound"],
      ["export-minio-1", "Bound"],
    ];
    assert.deepEqual(phases("persistentvolumeclaims"), bound);
    await uninstall("minio");
    assert.deepEqual(phases("persistentvolumeclaims"), bound);
    assert.deepEqual(deleted(), []);
  });

  it("are only adopted without a wait if they are bound and their class waits for a pod", async () => {
    const api = rig.kubernetes.api("luna");
    const binding = { provisioner: "example.net/local", volumeBindingMode: "WaitForFirstConsumer" };
    api.create({ apiVersion: "storage.k8s.io/v1", kind: "StorageClass", metadata: { name: "local" }, ...binding });
    const metadata = { name: "files", namespace: "data" };
    const claim = { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec: { storageClassName: "local" } };
    api.create(claim);
    assert.deepEqual(phases("persistentvolumeclaims"), [["files", "Bound"]]);
    const token = "kubernetes:core/v1:PersistentVolumeClaim";
    await assert.rejects(rig.create(token, claim), /Timeout occurred polling/);
    await rig.create(token, annotated(claim, { "pulumi.com/skipAwait": "true" }));
  });

  it("are deleted together with the namespace of their claims", async () => {
    await install("longhorn");
    await install("minio", { mode: "distributed", replicas: 1, persistence: {} });
    assert.equal(phases("persistentvolumes").length, 1);
    rig.kubernetes.api("luna").delete("v1", "Namespace", "data");
    assert.deepEqual(phases("persistentvolumes"), []);
    assert.deepEqual(deleted(), ["data/export-minio-0"]);
  });

  it("are deleted with a claim in the chart, and kept with the reclaim policy Retain", async () => {
    await install("longhorn", { persistence: { reclaimPolicy: "Retain" } });
    await install("minio", { mode: "standalone", persistence: {} });
    assert.deepEqual(phases("persistentvolumes"), [["pvc", "Bound"]]);
    await uninstall("minio");
    assert.deepEqual(phases("persistentvolumeclaims"), []);
    assert.deepEqual(phases("persistentvolumes"), [["pvc", "Released"]]);
  });

  it("cannot change their size: Kubernetes rejects other claims for a StatefulSet", async () => {
    const values = (size: string) => ({ mode: "distributed", replicas: 1, persistence: { size } });
    await install("minio", values("1Gi"));
    const upgrade = (size: string) => {
      const inputs = rig.release("minio", { namespace: "data", skipAwait: true, values: values(size) });
      return rig.type(releaseToken).update("data/minio", {}, {}, inputs, rig.context);
    };
    await upgrade("1Gi");
    await assert.rejects(
      upgrade("2Gi"),
      /StatefulSet.apps "minio" is invalid: spec: Forbidden: updates to statefulset spec/,
    );
    rig.kubernetes.api("luna").delete("apps/v1", "StatefulSet", "minio", "data");
    await upgrade("2Gi");
  });

  it("are not created without a storage class", async () => {
    await install("minio", { mode: "standalone", persistence: {} });
    assert.deepEqual(phases("persistentvolumeclaims"), [["minio", undefined]]);
  });

  it("belong to a database as long as its Cluster exists", async () => {
    await install("longhorn");
    await install("cloudnative-pg");
    const database = {
      apiVersion: "postgresql.cnpg.io/v1",
      kind: "Cluster",
      metadata: { name: "orders", namespace: "data" },
      spec: { instances: 2, storage: { size: "1Gi" } },
    };
    rig.kubernetes.api("luna").create(database);
    assert.deepEqual(phases("persistentvolumeclaims"), [
      ["orders-1", "Bound"],
      ["orders-2", "Bound"],
    ]);
    rig.kubernetes.deleteObject("luna", database);
    assert.deepEqual(phases("persistentvolumeclaims"), []);
    assert.deepEqual(phases("persistentvolumes"), []);
  });

  it("of a database cannot become smaller", async () => {
    await install("cloudnative-pg");
    const database = { apiVersion: "postgresql.cnpg.io/v1", kind: "Cluster", metadata: { name: "orders" } };
    const resize = (size: string) => rig.kubernetes.api("luna").apply({ ...database, spec: { storage: { size } } });
    resize("900Mi");
    resize("1Gi");
    assert.throws(() => resize("1G"), /can't shrink existing storage from 1Gi to 1G$/);
  });
});
