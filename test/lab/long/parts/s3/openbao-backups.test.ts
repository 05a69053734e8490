import assert from "node:assert/strict";
import { takeBackups } from "../../../../../src/features/backups/cli/recover/new-keys/verify.ts";
import { latestOf } from "../../../../../src/features/backups/operations/data/folders.ts";
import { readHold } from "../../../../../src/features/backups/operations/data/hold.ts";
import { linesOf } from "../../../../../src/features/backups/operations/data/lines.ts";
import { openbaoMethod as method } from "../../../../../src/features/backups/operations/data/openbao/method.ts";
import { clusterIdOf } from "../../../../../src/features/backups/operations/data/openbao/snapshots.ts";
import { pointFor } from "../../../../../src/features/backups/operations/data/point-for.ts";
import { secretMethod } from "../../../../../src/features/backups/operations/data/secret.ts";
import type { BackupItem, DataContext } from "../../../../../src/features/backups/operations/data/types.ts";
import { openbaoData } from "../../../../../src/lab/vault/snapshots.ts";
import { LiveCluster } from "../../../../../src/operations/clients/live-cluster.ts";
import { openBucketRig } from "../../../parts/s3/bucket-rig.ts";
import { openRig } from "../../../parts/talos/operations-rig.ts";

describe("backups of OpenBAO and of Secrets", () => {
  const namespace = "openbao";
  const item: BackupItem = { kind: "openbao", namespace, name: "openbao" };
  const warnings: string[] = [];
  let rig: Awaited<ReturnType<typeof openRig>>;
  let s3: Awaited<ReturnType<typeof openBucketRig>>;

  const api = () => rig.kubernetes();
  const create = (kind: string, name: string, rest = {}) =>
    api().create({ apiVersion: "v1", kind, metadata: { name, namespace }, ...rest });
  const loseAll = () => {
    const { objects } = api().state;
    for (const key of Object.keys(objects)) if (key.includes(namespace)) api().release(objects[key] ?? assert.fail());
  };
  const replaceVolumes = (...servers: number[]) => {
    for (const name of servers.map((server) => `data-openbao-${server}`)) {
      if (api().get("v1", "PersistentVolumeClaim", name, namespace))
        api().delete("v1", "PersistentVolumeClaim", name, namespace);
      create("PersistentVolumeClaim", name, { spec: {} });
    }
  };
  const latest = async (context: DataContext) => latestOf(await method.list(item, context)) ?? assert.fail();

  function withContext(work: (context: DataContext) => Promise<void>): () => Promise<void> {
    const settings = { cluster: "luna", password: "password", schedule: "37 0 * * *", keepDays: 14, keepAtLeast: 7 };
    const output = { progress() {}, warn: (text: string) => void warnings.push(text) };
    return () =>
      work({ ...settings, ...output, access: s3.access, kubectl: new LiveCluster(rig.options.cluster).kubectl });
  }

  before(async () => {
    rig = await openRig("v1.13.9", [11]);
    s3 = await openBucketRig(rig.lab.world, rig.lab.folder);
  });
  beforeEach(() => {
    api().create({ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } });
    create("StatefulSet", "openbao", { apiVersion: "apps/v1", spec: { replicas: 0 } });
    create("Secret", "openbao-admin");
    replaceVolumes(0, 1, 2);
  });
  afterEach(() => {
    rig.lab.world.faults.clear();
    warnings.length = 0;
    for (const { key } of s3.files.list()) s3.files.delete(key);
    loseAll();
  });
  after(() => {
    s3.close();
    rig.close();
  });

  it(
    "restore a lost OpenBAO before its first server can start",
    withContext(async (context) => {
      const data = openbaoData(api());
      await method.protect(item, context);
      rig.lab.world.faults.add({ provider: "s3", kind: "error", times: 3 });
      assert.equal(await method.holdIfLost(item, context), false);
      loseAll();
      await assert.rejects(method.holdIfLost(item, context), { status: 503 });
      assert.equal(await method.holdIfLost(item, context), true);
      api().create({ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } });
      const volumes = [{ name: "data", persistentVolumeClaim: { claimName: "data-openbao-0" } }];
      const start = () => create("Pod", "openbao-0", { spec: { volumes } });
      assert.throws(start, /has not finished restoring/);
      assert.deepEqual(await method.recover(item, context), await latest(context));
      assert.equal(openbaoData(api()), data);
      start();
    }),
  );

  it(
    "continue on new volumes, but an OpenBAO that started empty needs startEmpty",
    withContext(async (context) => {
      const data = openbaoData(api());
      await method.protect(item, context);
      replaceVolumes(0, 1);
      await method.protect(item, context);
      assert.deepEqual(await latest(context), (await method.list(item, context))[1]);
      replaceVolumes(0, 1, 2);
      await method.backUp(item, context);
      await method.protect(item, context);
      assert.equal(clusterIdOf(await latest(context)), data);
      assert.match(warnings.join(), /was created again without its data/);
      await method.protect({ ...item, startEmpty: true }, context);
      assert.equal(clusterIdOf(await latest(context)), openbaoData(api()));
    }),
  );

  it(
    "delete nothing for a damaged snapshot, and go back after failed requests",
    withContext(async (context) => {
      await method.protect(item, context);
      const [data, point] = [openbaoData(api()), await latest(context)];
      replaceVolumes(0, 1, 2);
      const [other, key] = [openbaoData(api()), `${point.folder}/${point.id}`];
      s3.files.write(key, "damaged");
      await assert.rejects(method.rollBack(item, point, context), /which is damaged/);
      assert.deepEqual([openbaoData(api()), await readHold(item, context)], [other, undefined]);
      s3.files.write(key, String(data));
      for (let skip = 0, isDone = false; !isDone; skip += 5) {
        replaceVolumes(0, 1, 2);
        openbaoData(api());
        rig.lab.world.faults.add({
          provider: "kubectl",
          operation: ["create", "patch", "delete"],
          kind: "error",
          skip,
        });
        isDone = await method.rollBack(item, point, context).then(
          () => true,
          () => false,
        );
        rig.lab.world.faults.clear();
        if (!isDone) await method.rollBack(item, point, context);
        assert.deepEqual([openbaoData(api()), await readHold(item, context)], [data, undefined]);
      }
      assert.equal(clusterIdOf(await latest(context)), data);
    }),
  );

  it(
    "form two lines if the replaced servers continue",
    withContext(async (context) => {
      await method.protect(item, context);
      const first = await latest(context);
      await method.rollBack(item, first, context);
      await method.backUp(item, context);
      assert.equal(linesOf(await method.list(item, context)), undefined);
      const id = `2100-01-01T00:00:00Z_${clusterIdOf(first)}.snap`;
      s3.files.write(`${first.folder}/${id}`, "");
      const points = await method.list(item, context);
      assert.throws(() => pointFor(item, points, {}), /has two lines/);
      assert.equal(pointFor(item, points, { line: "earlier" })?.id, id);
      await method.protect({ ...item, startEmpty: true }, context);
      assert.equal(linesOf(await method.list(item, context)), undefined);
    }),
  );

  it(
    "stop new keys if volumes exist that cannot be saved",
    withContext(async (context) => {
      api().delete("apps/v1", "StatefulSet", "openbao", namespace);
      const place = { kind: "volume" as const, namespace, name: "data-openbao-0", hasBackup: false, nodes: [] };
      assert.match((await takeBackups([item], [place], [], context)).failures[0]?.text ?? "", /it has volumes/);
      assert.deepEqual(await takeBackups([item], [], [], context), { saved: [], failures: [] });
    }),
  );

  it(
    "ask for a token without selfSetUp, and end on request",
    withContext(async (context) => {
      api().delete("v1", "Secret", "openbao-admin", namespace);
      await method.protect(item, context);
      assert.match(warnings.join(), /bao token create .* secret generic openbao-backup-token -n openbao/);
      assert.ok(api().get("batch/v1", "CronJob", "openbao-backup", namespace));
      await method.unprotect(item, context);
      assert.equal(api().get("batch/v1", "CronJob", "openbao-backup", namespace), undefined);
    }),
  );

  it(
    "bring a Secret back, and replace neither an existing one nor its backup",
    withContext(async (context) => {
      const secret: BackupItem = { kind: "secret", namespace, name: "login-client" };
      // The lab does not store the values of Secrets.
      for (const key of ["pat", "other"]) {
        assert.equal(await secretMethod.protect(secret, context), false);
        create("Secret", secret.name, { data: { [key]: btoa("token") } });
        assert.equal(await secretMethod.recover(secret, context), undefined);
        assert.equal(await secretMethod.protect(secret, context), true);
        api().delete("v1", "Secret", secret.name, namespace);
      }
      assert.equal(warnings.length, 1);
      loseAll();
      assert.equal(await secretMethod.holdIfLost({ ...secret, startEmpty: true }, context), false);
      assert.equal(await secretMethod.holdIfLost(secret, context), true);
      const point = (await secretMethod.recover(secret, context)) ?? assert.fail();
      assert.deepEqual(Object.keys(api().get("v1", "Secret", secret.name, namespace)?.data ?? {}), ["pat"]);
      assert.equal(await secretMethod.drill(secret, point, context), "keys: pat");
    }),
  );
});
