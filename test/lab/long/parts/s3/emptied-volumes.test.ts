import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { chmodSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { dataStatus } from "../../../../../src/features/backups/cli/data-status.ts";
import { choosePoint } from "../../../../../src/features/backups/cli/restore-point.ts";
import { backUpItems } from "../../../../../src/features/backups/operations/data/back-up-items.ts";
import { keepGoodBackups, retentionInDoubt } from "../../../../../src/features/backups/operations/data/doubt.ts";
import { unreadableItems } from "../../../../../src/features/backups/operations/data/hold-step.ts";
import { pointFor } from "../../../../../src/features/backups/operations/data/point-for.ts";
import type { BackupItem } from "../../../../../src/features/backups/operations/data/types.ts";
import {
  repositorySecret,
  snapshotsIn,
} from "../../../../../src/features/backups/operations/data/volsync/repository.ts";
import { volumeMethod as method } from "../../../../../src/features/backups/operations/data/volume.ts";
import { onlyForRoot } from "../../../../../src/lab/kubernetes/restic.ts";
import { volumeFiles } from "../../../../../src/lab/kubernetes/volsync.ts";
import { emptyWorld } from "../../../../../src/lab/world/store.ts";
import { World } from "../../../../../src/lab/world/world.ts";
import { testTool } from "../../../../../tools/test-tools.ts";
import { openBucketRig } from "../../../parts/s3/bucket-rig.ts";
import { openVolumeRig } from "../../../parts/s3/volume-rig.ts";

const item: BackupItem = { kind: "volume", namespace: "photos", name: "library" };

describe("the backups of an emptied volume", () => {
  const { namespace, name } = item;
  const photos = Object.fromEntries(Array.from({ length: 20 }, (_, index) => [`${index}.jpg`, "photo"]));
  const emptied = { "index.db": "new" };
  let rig: Awaited<ReturnType<typeof openVolumeRig>>;

  const claim = () => rig.list("pvc").find(({ metadata }) => metadata.name === name) ?? assert.fail("no PVC");
  const files = () => volumeFiles(rig.world)[claim().spec.volumeName];
  const write = (content: object) =>
    Object.assign(volumeFiles(rig.world), { [claim().spec.volumeName]: { ...content } });
  const retained = () => rig.list("replicationsources")[0]?.spec.restic.retain;
  const points = (of = item) => method.list(of, rig.context);
  const doubts = async (of = item) => (await points(of)).map(({ doubt = "good" }) => doubt).join();
  const backUp = async (rules = {}) => {
    const errors: string[] = [];
    await backUpItems({ nodes: [] }, [item], rig.context, errors, rules);
    assert.deepEqual(errors, []);
  };
  /** Runs the nightly backup of VolSync. */
  const night = async (content: object) => {
    write(content);
    await rig.world.clock.sleep(86_500_000);
    rig.list("replicationsources");
  };
  const problem = async () => {
    const listed = { stack: "luna", items: [item], maxAgeHours: 1e9, pointsOf: points };
    return (await dataStatus(undefined, listed, 0)).items[0]?.problem;
  };

  beforeEach(async () => {
    rig = await openVolumeRig();
    const storageClass = { apiVersion: "storage.k8s.io/v1", kind: "StorageClass", metadata: { name: "disk" } };
    rig.api.apply({ ...storageClass, provisioner: "rbd.csi.ceph.com" });
    rig.api.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } });
    const spec = { storageClassName: "disk" };
    rig.api.apply({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name, namespace }, spec });
    write(photos);
    await method.protect(item, rig.context);
    rig.list("replicationsources");
    await night(emptied);
    await night({ ...emptied, "new.jpg": "photo" });
  });
  afterEach(() => rig.close());

  it("are in doubt, and only an ID or an exact time chooses between them and the last good one", async () => {
    assert.deepEqual(
      [await doubts(), await doubts({ ...item, isChanging: true })],
      ["good,open,open", "good,good,good"],
    );
    const all = await points();
    const [good, first, last] = all;
    assert.match(await problem(), RegExp(`${last.time} lacks .* ${good.time}; .* --at ${good.id}.* --accept-data`));
    const soonAfter = ({ time }) => new Date(Date.parse(time) + 60_000).toISOString();
    const chosen = (at: string) => choosePoint(item, all, at);
    assert.deepEqual([chosen("latest").rival?.id, chosen(soonAfter(first)).rival?.id], [last.id, first.id]);
    assert.deepEqual([chosen(good.id), chosen(soonAfter(good)), chosen(last.time)], [good, good, last]);
    assert.deepEqual(pointFor(item, all, { until: soonAfter(good) }), good);
  });

  it("continue, and all stay, until the user accepts the files", async () => {
    await backUp({ accepted: [{ ...item, name: "other" }] });
    assert.deepEqual([await doubts(), retained()], ["good,open,open,open", { within: retentionInDoubt, last: "7" }]);
    assert.equal(rig.warnings.filter((text) => text.includes("seems to have been emptied")).length, 1);
    await backUp({ accepted: [item] });
    assert.deepEqual([await problem(), retained()], [undefined, { within: "14d", last: "7" }]);
    await night({ other: "file" });
    assert.equal(await doubts(), "good,good,good,good,good,open");
  });

  it("include the one that `backup --accept-data` takes itself", async () => {
    await backUp({ accepted: [item] });
    write(photos);
    await backUp({ accepted: [item] });
    assert.deepEqual([await problem(), retained().within], [undefined, "14d"]);
  });

  it("only get a warning from `up` if the bucket cannot be read", async () => {
    const keeper = { stack: "luna", reach: async () => rig.context, warn: rig.context.warn };
    await keepGoodBackups([item], { ...keeper, pointsOf: () => Promise.reject(new Error("timeout")) });
    assert.deepEqual(rig.warnings, ["cannot make sure that volume photos/library keeps its last good backup: timeout"]);
    await keepGoodBackups([item], { ...keeper, pointsOf: points });
    assert.deepEqual(retained(), { within: retentionInDoubt, last: "7" });
  });

  for (const [which, index, expected, content] of [
    ["the last good one", 0, "good,rejected,rejected,good", photos],
    ["one of them", 1, "good,good,good,good", emptied],
  ]) {
    it(`are settled by a restore of ${which}`, async () => {
      await method.rollBack(item, (await points())[index], rig.context);
      await method.protect(item, rig.context);
      assert.deepEqual([files(), retained().within], [content, "14d"]);
      assert.deepEqual([await doubts(), await problem()], [expected, undefined]);
    });
  }

  it("are in doubt again if the restored volume is emptied before its next backup", async () => {
    const [good] = await points();
    await method.rollBack(item, good, rig.context);
    write(emptied);
    await backUp();
    assert.match(await doubts(), /^good,rejected,rejected(,open)+$/);
    assert.match(await problem(), RegExp(`--at ${good.id}`));
  });

  it("stop the restore of a lost volume, which stays held until the user has chosen", async () => {
    const [good, , last] = await points();
    rig.api.deleteObject(claim());
    const steps = [{ items: [item], clusterUid: "new" }, { items: [] }];
    assert.deepEqual(await unreadableItems(...steps, rig.context), [item]);
    assert.equal(await method.holdIfLost(item, rig.context), true);
    await assert.rejects(method.recover(item, rig.context), RegExp(`earlier .* --at ${good.id}.* --at ${last.id}`));
    await method.rollBack(item, good, rig.context);
    await method.protect(item, rig.context);
    assert.deepEqual([files(), await method.holdIfLost(item, rig.context)], [photos, false]);
    assert.equal(await problem(), undefined);
  });

  it("do not include one whose job could not read the files, but the next one if they are gone", async () => {
    await method.rollBack(item, (await points())[0], rig.context);
    const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
    rig.api.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace, labels } });
    const volumes = [{ name: "data", persistentVolumeClaim: { claimName: name } }];
    const containers = [{ name: "web", volumeMounts: [{ name: "data" }] }];
    const spec = { securityContext: { runAsUser: 1000 }, containers, volumes };
    rig.api.create({ apiVersion: "v1", kind: "Pod", metadata: { name: "web", namespace }, spec });
    await backUp();
    const afterFailure = async (content: object) => {
      await night({ ...Object.fromEntries(Object.keys(photos).map((path) => [path, onlyForRoot])), ...emptied });
      await method.protect(item, rig.context);
      await night(content);
      await backUp();
      return (await points()).at(-1)?.doubt;
    };
    assert.deepEqual([await afterFailure(photos), await afterFailure(emptied)], [undefined, "open"]);
  });
});

describe("the snapshots of the real Restic", function () {
  this.timeout(600_000);

  it("show an emptied volume and a database that has started empty, but no compaction and no new metadata", async () => {
    const folder = mkdtempSync(join(tmpdir(), "orrery-restic-"));
    const rig = await openBucketRig(new World(emptyWorld(), () => {}), folder);
    try {
      const context = { access: rig.access, password: "password" };
      const [cwd, repository] = [join(folder, "data"), join(folder, "repository")];
      const { RESTIC_PASSWORD } = repositorySecret(item, "", context).stringData;
      const env = { RESTIC_PASSWORD, RESTIC_REPOSITORY: repository };
      const restic = (...args: string[]) => execFileSync(testTool("restic"), ["--no-cache", ...args], { cwd, env });
      const put = (path: string, kiB: number) => writeFileSync(join(cwd, path), Buffer.alloc(kiB * 1024, path));
      const start = (sizes: Record<string, number>) => {
        rmSync(cwd, { recursive: true, force: true });
        mkdirSync(cwd);
        for (const path in sizes) put(path, sizes[path]);
      };
      const steps = [
        () => start({ VERSION: 1, wal: 600, table: 2000 }),
        () => put("table", 500),
        () => {
          for (const path of ["VERSION", "wal", "table"]) chmodSync(join(cwd, path), 0o660);
        },
        () => put("table", 400),
        () => start({ VERSION: 1, wal: 600, table: 8 }),
        () => start({ index: 2000 }),
      ];
      start({});
      restic("init");
      for (const step of steps) {
        step();
        restic("backup", "--host", "volsync", ".");
      }
      restic("forget", "--host", "volsync", "--keep-within", retentionInDoubt, "--keep-last", "1");
      for (const path of globSync("{keys,snapshots}/*", { cwd: repository }))
        rig.files.write(`repository/${path}`, readFileSync(join(repository, path)));
      const snapshots = await snapshotsIn(item, "repository", context);
      const doubts = async () => (await snapshotsIn(item, "repository", context)).map(({ doubt = "good" }) => doubt);
      assert.deepEqual(await doubts(), ["good", "good", "good", "good", "open", "open"]);
      rig.files.write(`repository/decisions/${snapshots[4].id}.accepted`, "accepted");
      assert.deepEqual((await doubts()).slice(4), ["good", "open"]);
    } finally {
      rig.close();
      rmSync(folder, { recursive: true });
    }
  });
});
