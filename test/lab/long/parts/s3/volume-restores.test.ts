/** Automatic restores of a volume in a cluster that differs from the lost one, or whose tools interfere. */
import assert from "node:assert/strict";
import { latestOf } from "../../../../../src/features/backups/operations/data/folders.ts";
import { hold, release } from "../../../../../src/features/backups/operations/data/hold.ts";
import { isKept, isRestored } from "../../../../../src/features/backups/operations/data/presence.ts";
import type { BackupItem, DataContext } from "../../../../../src/features/backups/operations/data/types.ts";
import { volumeMethod as method } from "../../../../../src/features/backups/operations/data/volume.ts";
import { volumeFiles } from "../../../../../src/lab/kubernetes/volsync.ts";
import { openVolumeRig } from "../../../parts/s3/volume-rig.ts";

describe("the restore of a lost volume", () => {
  const [namespace, name] = ["photos", "library"];
  const item: BackupItem = { kind: "volume", namespace, name };
  const backup = { a: "first", b: "second" };
  const nas = { parameters: { server: "nas", share: "/", subDir: `\${pvc.metadata.name}` }, reclaimPolicy: "Retain" };
  let rig: Awaited<ReturnType<typeof openVolumeRig>>;
  let context: DataContext;

  const find = (type: string) => rig.list(type).find(({ metadata }) => metadata.name === name);
  const claim = () => find("pvc") ?? assert.fail("no PVC");
  const files = () => volumeFiles(rig.world)[claim().spec.volumeName];
  const write = (content: object) =>
    Object.assign(volumeFiles(rig.world), { [claim().spec.volumeName]: { ...content } });
  const latest = async () => latestOf(await method.list(item, context));
  const outcome = async () =>
    (await isRestored(item, context.kubectl)) ? "restored" : (await isKept(item, context.kubectl)) ? "kept" : "empty";
  const policies = () => rig.list("validatingadmissionpolicies").map(({ metadata }) => metadata.name);
  const putNamespace = () => rig.api.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } });
  const putClass = (name: string, more = {}, isDefault = false) =>
    rig.api.apply({
      apiVersion: "storage.k8s.io/v1",
      kind: "StorageClass",
      metadata: { name, annotations: { "storageclass.kubernetes.io/is-default-class": String(isDefault) } },
      provisioner: "csi.example.net",
      ...more,
    });
  const claimIn = (storageClassName?: string, annotations = {}) => ({
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name, namespace, annotations },
    spec: { storageClassName },
  });
  const putRelease = (retries: number, values = {}, timeout = "5m") =>
    rig.api.apply({
      apiVersion: "helm.toolkit.fluxcd.io/v2",
      kind: "HelmRelease",
      metadata: { name, namespace },
      spec: { chart: { spec: { chart: "lab-application" } }, install: { remediation: { retries } }, values, timeout },
    });
  const until = async (isMet: () => unknown) => assert.ok(await rig.world.clock.until(() => Boolean(isMet()), 900_000));
  const installed = () => until(() => find("helmreleases")?.status?.history);
  const takeSeconds = (restoreSeconds: number) =>
    Object.assign(rig.world.state.parts, { transfers: { restoreSeconds } });
  const backUpAndLose = async () => {
    write(backup);
    await method.backUp(item, context);
    const point = await latest();
    rig.api.delete("v1", "Namespace", namespace);
    await until(() => !rig.list("namespaces").some(({ metadata }) => metadata.name === namespace));
    return point;
  };
  /** Returns a context that runs `act` once, after the first request that `when` selects. */
  const interfering = (when: (request: string) => unknown, act: () => void): DataContext => {
    let isDone = false;
    const kubectl: DataContext["kubectl"] = async (...args) => {
      const output = await context.kubectl(...args);
      if (isDone || !when(args.join(" "))) return output;
      isDone = true;
      act();
      return output;
    };
    return { ...context, kubectl };
  };
  const replaceClaim = () => {
    const old = claim();
    rig.api.deleteObject(old);
    rig.api.create(claimIn(old.spec.storageClassName, old.metadata.annotations));
  };

  beforeEach(async () => {
    rig = await openVolumeRig();
    context = rig.context;
    putClass("disk", {}, true);
    putNamespace();
  });
  afterEach(() => rig.close());

  describe("of a chart that Flux installs", () => {
    let password: unknown;
    beforeEach(async () => {
      putRelease(3);
      await installed();
      password = find("secrets")?.data;
      await backUpAndLose();
      assert.equal(await method.holdIfLost(item, context), true);
    });
    const assertBack = async () => {
      await installed();
      assert.deepEqual([files(), find("secrets")?.data, await outcome()], [backup, password, "restored"]);
      assert.deepEqual([find("helmreleases")?.spec.suspend, policies()], [undefined, []]);
    };

    it("outlasts endless attempts, which delete the PVC and generate another password", async () => {
      assert.deepEqual(find("secrets")?.data, password);
      takeSeconds(900);
      putRelease(-1);
      await until(() => find("helmreleases")?.status?.installFailures && find("secrets"));
      assert.notDeepEqual(find("secrets")?.data, password);
      await method.recover(item, context);
      await assertBack();
    });

    it("is repeated if an attempt ends just after the release", async () => {
      putRelease(3, { startSeconds: 550 }, "10m");
      let released: unknown;
      const isRelease = (request: string) => request.startsWith("delete validatingadmissionpolicybindings");
      const remember = () => {
        released = claim().metadata.uid;
      };
      await method.recover(item, interfering(isRelease, remember));
      assert.notEqual(claim().metadata.uid, released);
      await assertBack();
    });

    it("revives a release without retries, when the last hold in its namespace ends", async () => {
      const other: BackupItem = { kind: "database", namespace, name: "albums" };
      await hold(other, context);
      putRelease(0);
      await until(() => find("helmreleases")?.status?.installFailures);
      await method.recover(item, context);
      assert.equal(find("helmreleases")?.status.conditions[0].type, "Stalled");
      await release(other, context);
      await assertBack();
    });

    it("is not lost to a release that comes later, and fails at another hold", async () => {
      const other: BackupItem = { kind: "database", namespace, name: "albums" };
      await hold(other, context);
      const isRelease = (request: string) => request.startsWith("delete validatingadmissionpolicies");
      await method.recover(
        item,
        interfering(isRelease, () => putRelease(3, { startSeconds: 86_400 })),
      );
      await rig.world.clock.sleep(600_000);
      assert.deepEqual([files(), find("helmreleases")?.spec.suspend], [backup, true]);
      (find("helmreleases") ?? assert.fail()).spec.values = {};
      await release(other, context);
      await assertBack();
    });

    it("stays held if the application never starts", async () => {
      putRelease(-1, { startSeconds: 86_400 });
      await assert.rejects(method.recover(item, context), /deleted 4 times .*HelmRelease photos\/library: /);
      assert.equal(await outcome(), "empty");
      assert.equal(await method.holdIfLost({ ...item, startEmpty: true }, context), false);
      assert.deepEqual([find("helmreleases")?.spec.suspend, policies()], [undefined, []]);
    });

    it("takes the class that the chart requires now", async () => {
      putClass("fast");
      const values = { persistence: { storageClass: "fast" }, redis: { persistence: { storageClass: "small" } } };
      const addons = [{ name, namespace: { name: namespace }, values, objects: [] }];
      await method.recover(item, { ...context, addons });
      putRelease(0, values);
      await assertBack();
    });
  });

  for (const [moment, when] of Object.entries({
    "its transfer": (request: string) => request.startsWith("delete replicationdestinations"),
    "its release": (request: string) => request.startsWith("delete validatingadmissionpolicybindings"),
  })) {
    it(`fills a PVC that replaces the first one after ${moment}, with the same annotations`, async () => {
      rig.api.apply(claimIn("disk"));
      await backUpAndLose();
      await method.holdIfLost(item, context);
      await method.recover(item, interfering(when, replaceClaim));
      assert.deepEqual([files(), await outcome()], [backup, "restored"]);
    });
  }

  it("does not count for a later PVC with its annotations, whose backups never become the latest", async () => {
    rig.api.apply(claimIn("disk"));
    const point = await backUpAndLose();
    await method.holdIfLost(item, context);
    await method.recover(item, context);
    replaceClaim();
    write({ settings: "first start" });
    await method.backUp(item, context);
    assert.deepEqual([await outcome(), await latest()], ["empty", point]);
    assert.equal(await method.holdIfLost(item, context), false);
  });

  it("keeps the files on a NAS until the user asks for the backup", async () => {
    putClass("nas", nas);
    rig.api.apply(claimIn("nas"));
    const folder = claim().spec.volumeName;
    const point = (await backUpAndLose()) ?? assert.fail("no backup");
    volumeFiles(rig.world)[folder] = { a: "newer" };
    await method.holdIfLost(item, context);
    assert.equal(await method.recover(item, context), undefined);
    assert.deepEqual([files(), await outcome(), policies()], [{ a: "newer" }, "kept", []]);
    assert.match(rig.warnings.join(), new RegExp(`already has files; .* --volume photos/library --at ${point.id}`));
    assert.equal(await method.holdIfLost(item, context), false);
    await method.rollBack(item, point, context);
    assert.deepEqual([files(), await outcome()], [backup, "restored"]);
  });

  it("finishes its own transfer to a NAS, also with a new PVC", async () => {
    putClass("nas", nas);
    rig.api.apply(claimIn("nas"));
    const folder = claim().spec.volumeName;
    await backUpAndLose();
    delete volumeFiles(rig.world)[folder];
    takeSeconds(60);
    await method.holdIfLost(item, context);
    const killed: DataContext["kubectl"] = (...args) =>
      find("pvc") && files()?.a ? Promise.reject(new Error("killed")) : context.kubectl(...args);
    await assert.rejects(method.recover(item, { ...context, kubectl: killed }));
    assert.deepEqual(files(), { a: "first" });
    replaceClaim();
    assert.equal(await method.holdIfLost(item, context), true);
    await method.recover(item, context);
    assert.deepEqual([files(), rig.warnings], [backup, []]);
  });

  it("fills a bound PVC that Git has created before the hold", async () => {
    rig.api.apply(claimIn("disk"));
    await backUpAndLose();
    putNamespace();
    rig.api.apply(claimIn("disk"));
    write({ "lost+found": "" });
    assert.equal(await method.holdIfLost(item, context), true);
    await method.recover(item, context);
    assert.equal(files()?.a, backup.a);
  });

  it("takes the class of its manifest, or the default one if its own is gone", async () => {
    const restoredClass = async (more = {}) => {
      await method.holdIfLost(item, context);
      await method.recover(item, { ...context, ...more });
      const { storageClassName } = claim().spec;
      assert.deepEqual(files(), backup);
      rig.api.deleteObject(claim());
      return storageClassName;
    };
    const old = putClass("old");
    rig.api.apply(claimIn("old"));
    await backUpAndLose();
    assert.equal(await restoredClass(), "old");
    putClass("fast");
    const addons = [{ name: "app", namespace: { name: namespace }, values: {}, objects: [claimIn("fast")] }];
    assert.equal(await restoredClass({ addons }), "fast");
    rig.api.deleteObject(old);
    assert.equal(await restoredClass(), "disk");
    putClass("disk");
    await assert.rejects(restoredClass(), /neither the storage class old nor a default one/);
  });
});
