import assert from "node:assert/strict";
import { backUpItems } from "../../../../../src/features/backups/operations/data/back-up-items.ts";
import { changedObjects } from "../../../../../src/features/backups/operations/data/changed-objects.ts";
import { latestOf } from "../../../../../src/features/backups/operations/data/folders.ts";
import { holdIfDue, requireCurrentStartEmpty } from "../../../../../src/features/backups/operations/data/hold-step.ts";
import type {
  BackupItem,
  DataContext,
  RestorePoint,
} from "../../../../../src/features/backups/operations/data/types.ts";
import { volumeMethod as method } from "../../../../../src/features/backups/operations/data/volume.ts";
import { onlyForRoot } from "../../../../../src/lab/kubernetes/restic.ts";
import { volumeFiles } from "../../../../../src/lab/kubernetes/volsync.ts";
import { openVolumeRig } from "../../../parts/s3/volume-rig.ts";

describe("backups of volumes", () => {
  const namespace = "photos";
  const item: BackupItem = { kind: "volume", namespace, name: "library" };
  const source = "orrery-backup-library";
  let rig: Awaited<ReturnType<typeof openVolumeRig>>;
  let context: DataContext;

  const names = (type: string) =>
    rig
      .list(type)
      .filter((each) => each.metadata.namespace === namespace)
      .map((each) => each.metadata.name);
  const claim = () => rig.list("pvc").find(({ metadata }) => metadata.name === item.name) ?? assert.fail("no PVC");
  const files = () => volumeFiles(rig.world)[claim().spec.volumeName];
  const write = (content: Record<string, string>) =>
    Object.assign(volumeFiles(rig.world), { [claim().spec.volumeName]: content });
  const restic = () => rig.list("replicationsources")[0]?.spec.restic;
  const latest = async () => latestOf(await method.list(item, context)) ?? assert.fail("no backup");
  const snapshotKeys = () => rig.files.list().flatMap(({ key }) => (key.includes("/snapshots/") ? key : []));
  const putNamespace = (more = {}) =>
    rig.api.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace, ...more } });
  const putClass = (provisioner: string, reclaimPolicy = "Delete") =>
    rig.api.apply({
      apiVersion: "storage.k8s.io/v1",
      kind: "StorageClass",
      metadata: { name: "disk" },
      provisioner,
      reclaimPolicy,
    });
  const putClaim = (more = {}) =>
    rig.api.apply({
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name: item.name, namespace, labels: { app: "photos" } },
      spec: { storageClassName: "disk", ...more },
    });
  const startPod = (metadata: object = { ownerReferences: [{ kind: "ReplicaSet" }] }) =>
    rig.api.create({
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name: "web", namespace, ...metadata },
      spec: {
        securityContext: { runAsUser: 1, fsGroup: 33 },
        containers: [
          { name: "proxy" },
          { name: "web", securityContext: { runAsUser: 1000 }, volumeMounts: [{ name: "data" }] },
        ],
        volumes: [{ name: "data", persistentVolumeClaim: { claimName: item.name } }],
      },
    });
  const loseNamespace = async () => {
    rig.api.delete("v1", "Namespace", namespace);
    await rig.world.clock.until(
      () => !rig.list("namespaces").some(({ metadata }) => metadata.name === namespace),
      60_000,
    );
  };

  beforeEach(async () => {
    rig = await openVolumeRig();
    context = rig.context;
    putClass("rbd.csi.ceph.com");
    putNamespace();
    putClaim();
    write({ a: "good" });
    await method.protect(item, context);
    assert.deepEqual(names("replicationsources"), [source]);
  });
  afterEach(() => rig.close());

  it("only start in a tenant's namespace if the stack file accepts that, but continue there", async () => {
    putNamespace({ labels: { "capsule.clastix.io/tenant": "oil" } });
    const added = { ...item, name: "albums" };
    const metadata = { name: added.name, namespace };
    rig.api.apply({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata, spec: { storageClassName: "disk" } });
    const backUp = async (rules: object) => {
      const errors: string[] = [];
      const done = await backUpItems({ nodes: [] }, [item, added], context, errors, rules);
      return [...done, ...errors].join();
    };
    const before = names("secrets");
    assert.match(await backUp({}), /^volume photos\/library,cannot back up .*albums: .*backup-key-in-photos/);
    assert.deepEqual(names("secrets"), before);
    assert.doesNotMatch(await backUp({ acceptRisks: { "backup-key-in-photos": true } }), /cannot/);
    assert.ok(names("secrets").includes("orrery-backup-albums"));
  });

  it("restore a lost volume before a pod can use it, and continue in a new folder", async () => {
    const point = await latest();
    assert.equal(await method.holdIfLost(item, context), false);
    await loseNamespace();
    rig.world.faults.add({ provider: "s3", kind: "error", times: 3 });
    await assert.rejects(method.holdIfLost(item, context), { status: 503 });
    assert.equal(await method.holdIfLost(item, context), true);
    putNamespace();
    assert.throws(startPod, /has not finished restoring volume photos\/library/);
    assert.deepEqual(await method.recover(item, context), point);
    assert.deepEqual([files(), claim().metadata.labels], [{ a: "good" }, { app: "photos" }]);
    startPod();
    await method.backUp(item, context);
    assert.notEqual((await latest()).folder, point.folder);
    assert.equal(await method.recover(item, context), undefined);
  });

  it("are reported as outdated after a resize, until the next backup", async () => {
    await latest();
    assert.deepEqual(await changedObjects(item, context), []);
    claim().spec.resources = { requests: { storage: "99Gi" } };
    assert.deepEqual(await changedObjects(item, context), ["size of the PVC photos/library"]);
    await method.protect(item, context);
    assert.deepEqual(await changedObjects(item, context), []);
  });

  it("are not hidden by a PVC that has started empty", async () => {
    const point = await latest();
    rig.api.deleteObject(claim());
    putClaim();
    assert.deepEqual(names("replicationsources"), []);
    await method.backUp(item, context);
    assert.deepEqual(rig.warnings, ["volume photos/library is empty, so it has no new backup"]);
    write({ first: "run" });
    await method.backUp(item, context);
    assert.deepEqual(await latest(), point);
  });

  it("keep the hold if VolSync succeeds without a snapshot, until startEmpty ends it", async () => {
    await loseNamespace();
    for (const key of snapshotKeys()) rig.files.write(key, "");
    await method.holdIfLost(item, context);
    await assert.rejects(method.recover(item, context), /has restored nothing: No eligible snapshots/);
    await assert.rejects(method.protect(item, context), /has not finished; run .*--volume photos\/library --at latest/);
    assert.throws(startPod, /denied/);
    assert.equal(await method.holdIfLost({ ...item, startEmpty: true }, context), false);
    startPod();
  });

  it("are not skipped in a rebuilt cluster because of a forgotten entry of startEmpty", async () => {
    const step = (clusterUid: string, more = {}) => ({ clusterUid, items: [{ ...item, ...more }] });
    const empty = { startEmpty: true };
    await loseNamespace();
    assert.throws(() => requireCurrentStartEmpty(step("new", empty), step("lost", empty)), /remove those entries/);
    requireCurrentStartEmpty(step("new", empty), step("new", empty));
    requireCurrentStartEmpty(step("new", empty), step("lost"));
    requireCurrentStartEmpty(step("new"), step("lost", empty));
    await holdIfDue(item, step("new"), step("lost", empty), context);
    await method.recover(item, context);
    assert.deepEqual(files(), { a: "good" });
  });

  it("hold a newly listed volume while the bucket is down, and restore it afterwards", async () => {
    await loseNamespace();
    rig.world.faults.add({ provider: "s3", kind: "error", times: 6 });
    await holdIfDue(item, { clusterUid: "same", items: [item] }, { clusterUid: "same", items: [] }, context);
    putNamespace();
    putClaim();
    await assert.rejects(method.holdIfLost(item, context), /cannot list/);
    assert.throws(startPod, /has not finished restoring/);
    await assert.rejects(method.protect(item, context), /has not checked whether/);
    assert.equal(await method.holdIfLost(item, context), true);
    await method.recover(item, context);
    assert.deepEqual(files(), { a: "good" });
  });

  it("are reported as missing in a rebuilt cluster, but not in a new one", async () => {
    await loseNamespace();
    for (const key of snapshotKeys()) rig.files.delete(key);
    const next = { clusterUid: "new", items: [item] };
    await holdIfDue(item, next, { items: [] }, context);
    assert.equal(rig.warnings.length, 0);
    await holdIfDue(item, next, { ...next, clusterUid: "lost" }, context);
    assert.match(rig.warnings.join(), /volume photos\/library is not restored: .* has no backup/);
  });

  it("fill a PVC that Git has created before the hold, as long as it has no volume", async () => {
    await loseNamespace();
    putNamespace();
    putClaim({ storageClassName: "later" });
    assert.equal(await method.holdIfLost(item, context), true);
    const metadata = { name: "later" };
    rig.api.apply({ apiVersion: "storage.k8s.io/v1", kind: "StorageClass", metadata, provisioner: "rbd.csi.ceph.com" });
    await method.recover(item, context);
    assert.deepEqual(files(), { a: "good" });
  });

  it("do not overwrite a volume that has outlived the cluster", async () => {
    await loseNamespace();
    await method.holdIfLost(item, context);
    putNamespace();
    putClaim({ storageClassName: "", volumeName: "nas" });
    write({ a: "newer" });
    assert.equal(await method.recover(item, context), undefined);
    assert.deepEqual(files(), { a: "newer" });
    assert.match(rig.warnings.join(), /gets its files from PersistentVolume nas/);
    startPod();
  });

  it("keep their times and their order in a copy of the bucket", async () => {
    write({ a: "newest" });
    await method.backUp(item, context);
    const points = await method.list(item, context);
    const [first = assert.fail(), second = assert.fail()] = points;
    const upload = ({ folder, id }: RestorePoint, time: Date) => {
      for (const { key } of rig.files.list(`${folder}/snapshots/${id}`))
        rig.files.write(key, rig.files.read(key) ?? "", time);
    };
    upload(first, new Date("2100-01-02"));
    upload(second, new Date("2100-01-01"));
    assert.deepEqual(await method.list(item, context), points);
    await method.rollBack(item, first, context);
    assert.deepEqual(files(), { a: "good" });
  });

  it("do not use a snapshot without all files, whether a command has seen its job fail or not", async () => {
    putNamespace({ labels: { "pod-security.kubernetes.io/enforce": "restricted" } });
    startPod();
    write({ a: "good", key: "readable" });
    await method.protect(item, context);
    await method.backUp(item, context);
    const complete = await latest();
    const pass = async (seconds: number) => {
      await rig.world.clock.sleep(seconds * 1000);
      rig.list("pods");
    };
    write({ a: "later", key: onlyForRoot });
    await pass(86_400);
    for (let pods = 1; pods < 6; pods++) await pass(360);
    assert.deepEqual(await latest(), complete);

    write({ a: "repaired", key: "readable" });
    await pass(360);
    await method.protect(item, context);
    const repaired = await latest();
    assert.notEqual(repaired.id, complete.id);
    write({ a: "last", key: onlyForRoot });
    await pass(86_400);
    await method.protect(item, context);
    await loseNamespace();
    await method.holdIfLost(item, context);
    assert.deepEqual(await method.recover(item, context), repaired);
    assert.deepEqual(files(), { a: "repaired", key: "readable" });
    assert.match(rig.warnings.join(), /after .* lack files; to restore the one from .* --at \w{8}/);
  });

  it("do not let a volume start empty if all its snapshots lack files", async () => {
    const { folder, id } = await latest();
    rig.files.write(`${folder}/verdicts/${id}.incomplete`, "");
    await loseNamespace();
    assert.equal(await method.holdIfLost(item, context), true);
    await assert.rejects(method.recover(item, context), new RegExp(`all backups .* lack files; .* --at ${id}`));
  });

  it("go back to an earlier time, wherever the command is interrupted", async () => {
    const point = await latest();
    putClass("rbd.csi.ceph.com", "Retain");
    for (let allowed = 0, isDone = false; !isDone; allowed++) {
      write({ a: "damaged", b: "later" });
      await method.backUp(item, context);
      startPod();
      let changes = 0;
      const kubectl: DataContext["kubectl"] = (...args) => {
        if (args[0] !== "get") changes += 1;
        return changes > allowed ? Promise.reject(new Error("killed")) : context.kubectl(...args);
      };
      isDone = await method.rollBack(item, point, { ...context, kubectl }).then(
        () => true,
        () => false,
      );
      if (names("pods").length > 0) assert.deepEqual(files(), { a: "damaged", b: "later" });
      if (!isDone) await method.rollBack(item, point, context);
      assert.deepEqual(files(), { a: "good" });
      assert.deepEqual(["pods", "pvc", "secrets", "replicationdestinations"].flatMap(names), [item.name]);
      assert.equal(rig.list("pv").length, 1);
    }
  });

  it("change nothing for a damaged backup, or while a pod without a controller runs", async () => {
    const point = await latest();
    write({ a: "today" });
    const single = startPod({});
    await assert.rejects(method.rollBack(item, point, context), /kubectl delete pod web --namespace photos/);
    rig.api.deleteObject(single);
    startPod();
    for (const key of snapshotKeys()) rig.files.write(key, "");
    await assert.rejects(method.rollBack(item, point, context), /into a temporary volume has restored nothing/);
    assert.deepEqual(files(), { a: "today" });
    assert.deepEqual(["pods", "pvc", "replicationsources"].flatMap(names), ["web", item.name, source]);
  });

  it("run as root, or as the application in a restricted namespace", async () => {
    const annotations = () => rig.api.get("v1", "Namespace", namespace)?.metadata.annotations;
    assert.deepEqual(annotations(), { "volsync.backube/privileged-movers": "true" });
    putNamespace({ annotations: annotations(), labels: { "pod-security.kubernetes.io/enforce": "restricted" } });
    const pod = startPod();
    await method.protect(item, context);
    rig.api.deleteObject(pod);
    await method.protect(item, context);
    const { runAsUser, fsGroup, runAsNonRoot } = restic().moverSecurityContext;
    assert.deepEqual([runAsUser, fsGroup, runAsNonRoot, annotations()], [1000, 33, true, {}]);
  });

  it("go into a new volume if the application's user cannot empty the old one", async () => {
    putNamespace({ labels: { "pod-security.kubernetes.io/enforce": "restricted" } });
    startPod();
    await method.protect(item, context);
    const point = await latest();
    write({ a: "damaged", "lost+found": "" });
    await assert.rejects(method.rollBack(item, point, context), /delete the PVC before that/);
    rig.api.deleteObject(claim());
    putClaim();
    write({ "lost+found": "" });
    await method.rollBack(item, point, context);
    assert.equal(files()?.a, "good");
  });

  it("only use snapshots that work and leave nothing behind", async () => {
    for (const [driver, policy, type, expected] of [
      ["rbd.csi.ceph.com", "Delete", undefined, "Snapshot"],
      ["rbd.csi.ceph.com", "Retain", undefined, "Direct"],
      ["csi.proxmox.sinextra.dev", "Delete", undefined, "Direct"],
      ["driver.longhorn.io", "Delete", "snap", "Snapshot"],
      ["driver.longhorn.io", "Delete", undefined, "Direct"],
    ] as const) {
      putClass(driver, policy);
      const settings = { driver, deletionPolicy: "Delete", parameters: { type } };
      rig.api.apply({
        apiVersion: "snapshot.storage.k8s.io/v1",
        kind: "VolumeSnapshotClass",
        metadata: { name: "s" },
        ...settings,
      });
      await method.protect(item, context);
      assert.equal(restic().copyMethod, expected, `${driver} ${policy} ${type}`);
    }
    putClaim({ accessModes: ["ReadWriteOncePod"] });
    await assert.rejects(method.protect(item, context), /ReadWriteOncePod needs a storage with snapshots/);
  });

  it("keep their schedule during a backup, and only delete stale locks", async () => {
    const locks = `${(await latest()).folder}/locks/`;
    rig.files.write(`${locks}old`, "x", new Date(0));
    rig.files.write(`${locks}new`, "x");
    await method.backUp(item, context);
    assert.deepEqual(
      rig.files.list(locks).map(({ key }) => key),
      [`${locks}new`],
    );
    assert.deepEqual(rig.list("replicationsources")[0]?.spec.trigger, { schedule: context.schedule });
    await method.unprotect(item, context);
    assert.deepEqual([names("replicationsources"), names("secrets"), snapshotKeys().length], [[], [], 2]);
  });
});
