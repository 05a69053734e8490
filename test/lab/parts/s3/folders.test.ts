import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  latestOf,
  listPoints,
  loadObjects,
  passwordOfFolder,
  saveObjects,
  warnIfUnrelated,
} from "../../../../src/features/backups/operations/data/folders.ts";
import { linesOf } from "../../../../src/features/backups/operations/data/lines.ts";
import type { BackupItem, DataContext } from "../../../../src/features/backups/operations/data/types.ts";
import { emptyWorld } from "../../../../src/lab/world/store.ts";
import { World } from "../../../../src/lab/world/world.ts";
import { restoredAnnotation } from "../../../../src/model/annotated.ts";
import { openBucketRig } from "./bucket-rig.ts";

const item: BackupItem = { kind: "volume", namespace: "photos", name: "library" };
const liveOf = (uid: string, year = 2026) => ({ metadata: { uid, creationTimestamp: `${year}-01-31T04:00:00Z` } });

describe("the folders of an item", () => {
  let folder: string;
  let rig: Awaited<ReturnType<typeof openBucketRig>>;
  let context: DataContext;
  /** @param empty folders without a backup */
  const points = (...empty: string[]) =>
    listPoints(item, context, async (folder) =>
      empty.includes(folder) ? [] : [{ folder, id: "1", time: "2026-02-01T00:00:00Z" }],
    );
  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), "orrery-bucket-"));
    rig = await openBucketRig(new World(emptyWorld(), () => {}), folder);
    context = { cluster: "luna", access: rig.access, password: "password" } as DataContext;
  });
  afterEach(() => {
    rig.close();
    rmSync(folder, { recursive: true });
  });

  it("keep objects that only the cluster's password opens", async () => {
    const secret = { apiVersion: "v1", kind: "Secret", metadata: { name: "app" } };
    const saved = await saveObjects(item, liveOf("a"), [secret], context);
    assert.equal(saved, "data/luna/volume/photos/library/20260131T040000Z-a");
    assert.deepEqual(await loadObjects(saved, context), [secret]);
    await assert.rejects(loadObjects(saved, { ...context, password: "other" }), /from a cluster with other secrets/);
  });

  it("do not let an item that has started empty hide the earlier one, until startEmpty has named it", async () => {
    const warnings: string[] = [];
    context.warn = (message) => warnings.push(message);
    const lost = await saveObjects(item, liveOf("a"), [], context);
    const empty = await saveObjects(item, liveOf("b"), [], context);
    await warnIfUnrelated(item, empty, await points(empty), context);
    assert.equal(latestOf(await points())?.folder, lost);
    assert.equal(latestOf(await points(lost))?.folder, empty);
    await saveObjects({ ...item, startEmpty: true }, liveOf("b"), [], context);
    await saveObjects(item, liveOf("b"), [], context);
    await warnIfUnrelated(item, empty, await points(empty), context);
    assert.deepEqual(
      (await points()).map(({ folder }) => folder),
      [lost, empty],
    );
    assert.equal(latestOf(await points())?.folder, empty);
    assert.equal(warnings.length, 1);
  });

  it("are not hidden by a cluster with the same name and other secrets", async () => {
    const own = await saveObjects(item, liveOf("a"), [], context);
    const other = { ...context, password: "other" };
    const foreign = await saveObjects({ ...item, startEmpty: true }, liveOf("b"), [], other);
    assert.equal(latestOf(await points())?.folder, own);
    context = other;
    assert.equal(latestOf(await points())?.folder, foreign);
  });

  it("stay readable after new keys, and the old password opens no new one", async () => {
    const secret = { apiVersion: "v1", kind: "Secret", metadata: { name: "app" } };
    const [old, before] = [context, await saveObjects(item, liveOf("a"), [secret], context)];
    context = { ...old, password: "new", earlierPasswords: ["oldest", old.password] };
    const after = await saveObjects(item, liveOf("b"), [], context, true);
    assert.equal(latestOf(await points(after))?.folder, before);
    assert.equal(latestOf(await points())?.folder, after);
    assert.deepEqual(await loadObjects(before, context), [secret]);
    assert.equal(await passwordOfFolder(before, context), old.password);
    assert.equal(await passwordOfFolder(after, context), "new");
    await assert.rejects(loadObjects(after, old));
  });

  for (const remedy of ["startEmpty", "a restore"]) {
    it(`warn about an object that a snapshot of etcd has brought back, until ${remedy} makes it the latest`, async () => {
      const warnings: string[] = [];
      context.warn = (message) => warnings.push(message);
      const first = await saveObjects(item, liveOf("a"), [], context);
      const second = await saveObjects(item, liveOf("b"), [], context, true);
      await warnIfUnrelated(item, await saveObjects(item, liveOf("a"), [], context), await points(), context);
      assert.deepEqual([latestOf(await points())?.folder, warnings.length], [second, 1]);
      const metadata = { ...liveOf("a").metadata, annotations: { [restoredAnnotation]: second } };
      if (remedy === "startEmpty") await saveObjects({ ...item, startEmpty: true }, liveOf("a"), [], context);
      else await saveObjects(item, { metadata }, [], context);
      await warnIfUnrelated(item, first, await points(), context);
      assert.deepEqual([latestOf(await points())?.folder, warnings.length], [first, 1]);
    });
  }

  describe("with two clusters that write", () => {
    const ids = new Map<string, string[]>();
    const warnings: string[] = [];
    const all = () =>
      listPoints(item, context, async (folder) =>
        (ids.get(folder) ?? []).map((id) => ({ folder, id, time: "2026-02-01T00:00:00Z" })),
      );
    /** Schedules the backups of an incarnation like `up`, and takes one. */
    async function backUp(uid: string, id: string, own = item): Promise<void> {
      const folder = await saveObjects(own, liveOf(uid), [], context, uid !== "a");
      await warnIfUnrelated(own, folder, await all(), context);
      ids.set(folder, [...(ids.get(folder) ?? []), id]);
    }
    const lines = async () => Object.values(linesOf(await all()) ?? {}).map(({ id }) => id);
    beforeEach(async () => {
      ids.clear();
      warnings.length = 0;
      context.warn = (message) => warnings.push(message);
      await backUp("a", "a1");
      await backUp("b", "b1");
    });

    it("form one line while only the restored copy writes, however often it is restored again", async () => {
      await backUp("b", "b2");
      await backUp("c", "c1");
      assert.deepEqual([await lines(), warnings], [[], []]);
    });

    it("form two lines as soon as a replaced database archives more WAL", async () => {
      const at = (position: string) =>
        listPoints(item, context, async (folder) => [{ folder, id: "end", time: "2026-02-01T00:00:00Z", position }]);
      const folder = await saveObjects(item, liveOf("c"), [], context, true);
      await warnIfUnrelated(item, folder, await at("01"), context);
      assert.deepEqual([linesOf(await at("01")), linesOf(await at("02"))?.later.folder], [undefined, folder]);
    });

    for (const uid of ["a", "b"]) {
      it(`form two lines once the replaced one continues, until the data of ${uid} is accepted`, async () => {
        await backUp("a", "a2");
        await backUp("b", "b2");
        assert.deepEqual(await lines(), ["a2", "b2"]);
        assert.match(warnings.join("\n"), /replaced by a restored copy.*--accept-data.*\n.*two lines.*--accept-data/);
        await backUp(uid, "accepted", { ...item, startEmpty: true });
        assert.deepEqual([await lines(), latestOf(await all())?.id], [[], "accepted"]);
        await backUp(uid === "a" ? "b" : "a", "again");
        assert.deepEqual(await lines(), ["again", "accepted"]);
      });
    }
  });

  it("prefer a restored item once it has a backup, even if its clock is behind", async () => {
    const lost = await saveObjects(item, liveOf("a"), [], context);
    const restored = await saveObjects(item, liveOf("b", 1970), [], context, true);
    assert.equal(latestOf(await points(restored))?.folder, lost);
    assert.equal(latestOf(await points())?.folder, restored);
  });
});
