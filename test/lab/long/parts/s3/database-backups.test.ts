import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { changedObjects } from "../../../../../src/features/backups/operations/data/changed-objects.ts";
import { databaseMethod as method } from "../../../../../src/features/backups/operations/data/database.ts";
import { latestOf } from "../../../../../src/features/backups/operations/data/folders.ts";
import { readHold } from "../../../../../src/features/backups/operations/data/hold.ts";
import { pluginName } from "../../../../../src/features/backups/operations/data/postgres/cluster.ts";
import type {
  BackupItem,
  DataContext,
  RestorePoint,
} from "../../../../../src/features/backups/operations/data/types.ts";
import { withDatabaseBackups } from "../../../../../src/features/backups/plan/postgres-backups.ts";
import { dataOf } from "../../../../../src/lab/kubernetes/databases.ts";
import { serverSideApplied } from "../../../../../src/lab/kubernetes/server-side-apply.ts";
import type { KubernetesObject } from "../../../../../src/lab/talos/interface.ts";
import { timestamp } from "../../../../../src/lab/world/clock.ts";
import type { ClusterFacts } from "../../../../../src/model/facts.ts";
import { observe } from "../../../../../src/model/observation.ts";
import { LiveCluster } from "../../../../../src/operations/clients/live-cluster.ts";
import { openBucketRig } from "../../../parts/s3/bucket-rig.ts";
import { openRig, type Rig } from "../../../parts/talos/operations-rig.ts";

const apiVersion = "postgresql.cnpg.io/v1";

describe("backups of a database", () => {
  let rig: Rig;
  let s3: Awaited<ReturnType<typeof openBucketRig>>;
  let item: BackupItem;
  let manifest: KubernetesObject;
  let context: DataContext;
  let warnings: string[];
  let count = 0;
  const plugin = {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name: "barman-cloud", namespace: "default", labels: { "cnpg.io/pluginName": pluginName } },
  };

  const api = () => rig.kubernetes();
  const live = () => api().live(manifest) ?? assert.fail("the database does not exist");
  const rows = () => dataOf(api(), live()).rows;
  const latest = async () => latestOf(await method.list(item, context)) ?? assert.fail("there is no backup");
  const files = (folder: string) => s3.files.list(`${folder}/`).map(({ key }) => key);
  const builtIn = (): DataContext => ({ ...context, barmanPlugin: undefined });
  const archivers = () =>
    [live().spec.plugins?.[0].name, live().spec.backup?.barmanObjectStore && "built-in"].filter(Boolean);
  const withAccess = (more: object): DataContext => ({ ...context, access: { ...context.access, ...more } });
  const appSecret = () => api().get("v1", "Secret", "orders-app", item.namespace);

  async function settle(): Promise<void> {
    await rig.lab.world.clock.sleep(60_000);
    await context.kubectl("get", "nodes");
  }

  /** Applies a manifest like the database's owner. */
  function apply(wanted = manifest, before = manifest): Promise<void> {
    api().apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: item.namespace } });
    api().apply(serverSideApplied(api().live(wanted), before, structuredClone(wanted)));
    return settle();
  }

  /** Adds a row, and returns the time after it. */
  async function insert(row: string): Promise<RestorePoint> {
    rows().push(row);
    await settle();
    const time = timestamp(rig.lab.world.clock.nowMs);
    await settle();
    return { folder: (await latest()).folder, id: "", time };
  }

  function lose(): Promise<void> {
    api().delete("v1", "Namespace", item.namespace);
    return settle();
  }

  async function deploy(): Promise<void> {
    await apply();
    await method.protect(item, context);
    await settle();
  }

  async function deployGeneration(): Promise<KubernetesObject> {
    const settings = { "talos-backup": { ...s3.access, keepDays: 14, databases: { generation: 9 } } };
    const objects = withDatabaseBackups([manifest], { name: "luna" } as ClusterFacts, settings) as KubernetesObject[];
    await apply({ apiVersion: "v1", kind: "Secret", metadata: { name: "backup-store", namespace: item.namespace } });
    for (const object of objects) await apply(object);
    await insert("old");
    return objects[0] ?? assert.fail();
  }

  /** Leaves the objects of version 1.2, whose schedule has neither a method nor the bucket. */
  async function deployEarlier(): Promise<void> {
    await apply();
    await method.protect(item, builtIn());
    for (const { metadata, spec } of api().all("scheduledbackups.postgresql.cnpg.io")) {
      delete metadata.annotations;
      delete spec.method;
    }
    await settle();
  }

  function test(title: string, work: () => Promise<void>): void {
    it(title, async () => {
      const metadata = { namespace: `shop${++count}`, name: "orders" };
      const spec = { storage: { size: "1Gi", storageClass: "local" }, bootstrap: { initdb: { database: "shop" } } };
      [item, manifest, warnings] = [
        { kind: "database", ...metadata },
        { apiVersion, kind: "Cluster", metadata, spec },
        [],
      ];
      const { kubectl } = new LiveCluster(rig.options.cluster);
      context = {
        cluster: "luna",
        kubectl,
        access: s3.access,
        password: "password",
        schedule: "37 1 * * *",
        keepDays: 14,
        keepAtLeast: 7,
        barmanPlugin: true,
        progress() {},
        warn: (text) => warnings.push(text),
      };
      api().apply(plugin);
      rig.lab.world.state.parts.s3Server = {};
      await work();
      await lose();
    });
  }

  before(async () => {
    rig = await openRig("v1.13.9", [11]);
    s3 = await openBucketRig(rig.lab.world, rig.lab.folder);
    api().define(
      Object.fromEntries(["Cluster", "Backup", "ScheduledBackup"].map((kind) => [`${apiVersion}/${kind}`, true])),
    );
    api().define({ "barmancloud.cnpg.io/v1/ObjectStore": true });
    api().create({
      apiVersion: "storage.k8s.io/v1",
      kind: "StorageClass",
      metadata: { name: "local" },
      provisioner: "local",
    });
  });
  after(() => {
    s3.close();
    rig.close();
  });

  test("are reported as outdated after a new password or image, but not after a renewed certificate", async () => {
    await deploy();
    const secret = (name: string) => api().get("v1", "Secret", name, item.namespace) ?? assert.fail(name);
    const metadata = { name: "orders-ca", namespace: item.namespace };
    api().apply({ apiVersion: "v1", kind: "Secret", metadata, data: { "ca.crt": btoa("old") } });
    await method.protect(item, context);
    secret("orders-ca").data["ca.crt"] = btoa("renewed");
    assert.deepEqual(await changedObjects(item, context), []);
    secret("orders-app").data.password = btoa("new");
    live().spec.imageName = "ghcr.io/cloudnative-pg/postgresql:18.1";
    assert.deepEqual(await changedObjects(item, context), [
      `values of the Secret ${item.namespace}/orders-app`,
      `image and size of the database ${item.namespace}/orders`,
    ]);
    await method.protect(item, context);
    assert.deepEqual(await changedObjects(item, context), []);
  });

  test("bring back the Secrets of its chart, instead of those from a failed installation", async () => {
    const marks = {
      labels: { "app.kubernetes.io/managed-by": "Helm" },
      annotations: { "meta.helm.sh/release-name": "shop" },
    };
    const metadata = { name: "shop", namespace: item.namespace };
    const secret = { apiVersion: "v1", kind: "Secret", metadata: { ...metadata, ...marks } };
    const release = { apiVersion: "helm.toolkit.fluxcd.io/v2", kind: "HelmRelease", metadata };
    api().define({ [`${release.apiVersion}/HelmRelease`]: true });
    Object.assign(manifest.metadata, marks);
    await apply({ ...secret, stringData: { key: "encrypts the rows" } });
    const { data } = api().live(secret) ?? assert.fail();
    await deploy();
    await lose();
    await method.holdIfLost(item, context);
    await apply({ ...secret, stringData: { key: "generated again" } });
    api().create({ ...release, spec: { install: { remediation: { retries: -1 } } } });
    await method.recover(item, context);
    const {
      spec,
      metadata: { annotations = {} },
    } = api().live(release) ?? assert.fail();
    assert.deepEqual([api().live(secret)?.data, spec.suspend], [data, undefined]);
    assert.ok(annotations["reconcile.fluxcd.io/forceAt"]);
  });

  test("restore a lost one before its owner can create it, and leave its old folder alone", async () => {
    await deploy();
    const { folder } = await insert("only in the WAL");
    const before = files(folder);
    assert.equal(await method.holdIfLost(item, context), false);
    await lose();
    assert.equal(await method.holdIfLost(item, context), true);
    assert.throws(() => apply(), /has not finished restoring/);
    await method.recover(item, context);
    await apply();
    await method.backUp(item, context);
    assert.deepEqual(rows(), ["only in the WAL"]);
    // CloudNativePG owns the Secrets with new passwords.
    assert.equal((appSecret() ?? assert.fail()).metadata.ownerReferences, undefined);
    assert.notEqual((await latest()).folder, folder);
    assert.deepEqual([files(folder), warnings], [before, []]);
  });

  test("go back to a time, with an interruption after each change of a database or its hold", async () => {
    for (let changes = 1, isDone = false; !isDone; changes += 1) {
      assert.ok(changes < 20);
      await deploy();
      const secret = appSecret()?.metadata.uid;
      const point = await insert("good");
      await insert("damage");
      let [left, previous] = [changes, ""];
      const kubectl: DataContext["kubectl"] = async (verb = "", type = "", ...args) => {
        if (left === 0) throw new Error("interrupted");
        // An object is read before it is created.
        if (verb !== "get" && /^cluster|binding/.test(verb === "create" ? previous : type)) left -= 1;
        previous = type;
        return context.kubectl(verb, type, ...args);
      };
      isDone = (await observe(() => method.rollBack(item, point, { ...context, kubectl }))).isKnown;
      if (!isDone) await method.rollBack(item, point, context);
      await apply();
      assert.deepEqual([rows(), appSecret()?.metadata.uid], [["good"], secret], `after ${changes} changes`);
      assert.equal(await readHold(item, context), undefined);
      assert.equal(api().all("clusters.postgresql.cnpg.io").length, 1);
      await lose();
      rmSync(s3.files.fileOf("data"), { recursive: true });
    }
  });

  test("end at the listed time, although the WAL has grown since", async () => {
    await deploy();
    await insert("good");
    const point = await latest();
    await insert("damage");
    await method.rollBack(item, point, context);
    assert.deepEqual(rows(), ["good"]);
  });

  test("delete nothing for a damaged backup, and allow a lost database to start empty by name", async () => {
    await deploy();
    const point = await insert("row");
    const { uid } = live().metadata;
    assert.equal(await method.drill(item, await latest(), context), "databases app (1 kB)");
    for (const key of files(point.folder)) if (key.endsWith("data.tar.gz")) s3.files.delete(key);
    await assert.rejects(method.rollBack(item, point, context), /cannot restore the backup of database/);
    assert.deepEqual(
      api()
        .all("clusters.postgresql.cnpg.io")
        .map(({ metadata }) => metadata.uid),
      [uid],
    );
    await lose();
    await method.holdIfLost(item, context);
    await assert.rejects(method.recover(item, context), /choose another backup/);
    assert.equal(await method.holdIfLost({ ...item, startEmpty: true }, context), false);
    await apply();
    assert.deepEqual([rows(), live().status?.readyInstances], [[], 1]);
  });

  test("do not count if they have failed, or if their WAL is missing", async () => {
    await deploy();
    await method.backUp(item, context);
    const { folder } = await latest();
    const [first = ""] = files(folder);
    s3.files.write(first, String(s3.files.read(first)).replace("DONE", "FAILED"));
    assert.equal((await method.list(item, context)).length, 2);
    s3.files.delete(files(folder).at(-1) ?? "");
    assert.deepEqual(await method.list(item, context), []);
  });

  test("keep the time of their last WAL file in a copy of the bucket", async () => {
    await deploy();
    await insert("row");
    const { folder, time } = await latest();
    const content = gzipSync("WAL");
    content.writeUInt32LE(Date.parse(time) / 1000 - 1, 4);
    for (const key of files(`${folder}/wals`)) s3.files.write(key, content, new Date(Date.parse(time) + 86_400_000));
    assert.equal((await latest()).time, time);
  });

  test("of a generation stay usable after the move to the setting backup", async () => {
    const earlier = await deployGeneration();
    const point = await latest();
    await method.protect(item, context);
    await method.unprotect(item, context);
    assert.deepEqual(live().spec, earlier.spec);
    assert.match(String(warnings), /sets another archive/);
    await apply(manifest, earlier);
    await method.protect(item, context);
    assert.notEqual((await insert("new")).folder, point.folder);
    await method.rollBack(item, point, context);
    assert.deepEqual(rows(), ["old"]);
  });

  test("of a generation keep a lost database from starting empty with the setting backup", async () => {
    await deployGeneration();
    await lose();
    await assert.rejects(method.holdIfLost(item, context), /\{ generation: 10, restoreFrom: 9 \}/);
  });

  test("move from the built-in Barman to the plugin and back, in one folder that both restore", async () => {
    await deployEarlier();
    const point = await insert("built-in");
    await method.protect(item, context);
    await apply();
    await method.backUp(item, context);
    assert.deepEqual([archivers(), (await insert("plugin")).folder], [[pluginName], point.folder]);
    assert.deepEqual(
      api()
        .all("scheduledbackups.postgresql.cnpg.io")
        .map(({ spec }) => spec.method),
      ["plugin"],
    );
    assert.equal(await method.drill(item, point, context), "databases app (1 kB)");
    await method.protect(item, builtIn());
    assert.equal(await method.drill(item, await latest(), builtIn()), "databases app (2 kB)");
    assert.deepEqual([archivers(), warnings], [["built-in"], []]);
  });

  test("keep the built-in Barman if the plugin does not work", async () => {
    await apply();
    await method.protect(item, builtIn());
    api().deleteObject(plugin);
    await method.protect(item, context);
    assert.match(String(warnings), /unknown plugin.*it keeps the built-in Barman/);
    await insert("row");
    assert.equal(await method.drill(item, await latest(), builtIn()), "databases app (1 kB)");
  });

  test("of version 1.2 bring a lost database back with the plugin", async () => {
    await deployEarlier();
    await insert("row");
    await lose();
    await method.holdIfLost(item, context);
    await method.recover(item, context);
    await apply();
    await method.backUp(item, context);
    assert.deepEqual([rows(), archivers(), warnings], [["row"], [pluginName], []]);
  });

  test("replace a pod that cannot pull the image of the plugin", async () => {
    await deployEarlier();
    const labels = { "cnpg.io/cluster": item.name, "cnpg.io/podRole": "instance" };
    const sidecar = { name: "plugin-barman-cloud", image: "sidecar:1" };
    const state = { waiting: { reason: "ImagePullBackOff" } };
    const pod = api().create({
      apiVersion: "v1",
      kind: "Pod",
      metadata: { name: "orders-2", namespace: item.namespace, labels },
      spec: { initContainers: [sidecar], containers: [{ name: "postgres" }] },
      status: { phase: "Pending", initContainerStatuses: [{ ...sidecar, state }] },
    });
    await method.protect(item, context);
    await settle();
    assert.match(String(warnings), /cannot pull the image sidecar:1.*it keeps the built-in Barman/);
    assert.deepEqual([archivers(), api().live(pod)], [["built-in"], undefined]);
  });

  test("need the plugin for an image without Barman, and are only turned off once it is gone", async () => {
    manifest.spec.imageName = "ghcr.io/cloudnative-pg/postgresql:18-standard-trixie";
    await deploy();
    const withoutPlugin = () => method.protect(item, builtIn());
    await assert.rejects(withoutPlugin(), /executable file not found.*image has Barman.*keeps its earlier settings/);
    await insert("row");
    assert.equal(await method.drill(item, await latest(), context), "databases app (1 kB)");
    api().deleteObject(plugin);
    await settle();
    await assert.rejects(withoutPlugin(), /archiving is off/);
    assert.deepEqual([archivers(), api().all("scheduledbackups.postgresql.cnpg.io")], [[], []]);
    await assert.rejects(method.backUp(item, context), /does not archive its WAL/);
  });

  test("stay in their bucket if the pods cannot write to a new one", async () => {
    rig.lab.world.state.parts.s3Server = { privateAuthority: true };
    await apply();
    const moved = withAccess({ bucket: "other" });
    for (const barmanPlugin of [undefined, true] as const) {
      await method.protect(item, { ...withAccess({ authority: "certificate" }), barmanPlugin });
      await assert.rejects(method.protect(item, { ...moved, barmanPlugin }), /it keeps its earlier settings/);
      await method.backUp(item, context);
    }
  });

  test("only stay on if the pods trust the server and send its checksums, or have done so before", async () => {
    const authority = "certificate";
    rig.lab.world.state.parts.s3Server = { privateAuthority: true };
    await apply();
    await assert.rejects(method.protect(item, context), /exit status 4.*backup.authority.*archiving is off/);
    assert.deepEqual(archivers(), []);
    await method.protect(item, { ...withAccess({ authority }), barmanPlugin: undefined });
    rig.lab.world.state.parts.s3Server.objectLock = true;
    await method.protect(item, withAccess({ authority, objectLock: true }));
    assert.deepEqual([archivers(), warnings], [[pluginName], []]);
    await method.protect(item, context);
    assert.match(String(warnings), /its volume fills/);
    assert.deepEqual(archivers(), [pluginName]);
    await assert.rejects(method.protect(item, withAccess({ bucket: "other" })), /archiving is off/);
  });

  test("leave the plugins of a manifest alone", async () => {
    const own = { name: pluginName, parameters: { barmanObjectName: "own" } };
    for (const plugins of [[own], [{ name: "other.example.net" }]]) {
      manifest.spec.plugins = plugins;
      await deploy();
      await method.unprotect(item, context);
      assert.deepEqual(live().spec.plugins, plugins);
    }
    assert.match(String(warnings), /sets another archive.*uses the built-in Barman.* has spec.plugins$/);
  });

  test("end without a change in the bucket", async () => {
    await deploy();
    const before = await method.list(item, context);
    await method.unprotect(item, context);
    await insert("row");
    assert.deepEqual(
      [await method.list(item, context), api().all("scheduledbackups.postgresql.cnpg.io"), api().all("objectstores")],
      [before, [], []],
    );
  });
});
