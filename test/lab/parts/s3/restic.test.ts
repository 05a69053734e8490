import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { BackupItem, DataContext } from "../../../../src/features/backups/operations/data/types.ts";
import { incompleteAmong } from "../../../../src/features/backups/operations/data/volsync/completeness.ts";
import { snapshotsIn } from "../../../../src/features/backups/operations/data/volsync/repository.ts";
import { emptyWorld } from "../../../../src/lab/world/store.ts";
import { World } from "../../../../src/lab/world/world.ts";
import { openBucketRig } from "./bucket-rig.ts";

describe("the snapshots of Restic", () => {
  it("have their own times, or those of their upload without the password", async () => {
    const folder = mkdtempSync(join(tmpdir(), "orrery-bucket-"));
    const rig = await openBucketRig(new World(emptyWorld(), () => {}), folder);
    try {
      // The key and two snapshots that the real program has written.
      const files = JSON.parse(readFileSync(new URL("./restic-0.18.1.json", import.meta.url), "utf8"));
      const copied = new Date("2100-01-01");
      for (const key in files) rig.files.write(`repository/${key}`, Buffer.from(files[key], "base64"), copied);
      const item: BackupItem = { kind: "volume", namespace: "photos", name: "library" };
      const read = async (password: string) =>
        (await snapshotsIn(item, "repository", { access: rig.access, password } as DataContext)).map(
          ({ id, startTime, time }) => [id, startTime, time],
        );
      assert.deepEqual(await read("password"), [
        ["e1c7ec2c", "2026-12-31T02:03:25.591Z", "2026-12-31T02:03:26.450Z"],
        ["16fd3886", "2026-12-31T02:03:26.528Z", "2026-12-31T02:03:27.304Z"],
      ]);
      assert.deepEqual((await read("other"))[0], ["16fd3886", copied.toISOString(), copied.toISOString()]);
    } finally {
      rig.close();
      rmSync(folder, { recursive: true });
    }
  });

  const failedPods = [86_400, 10, 20, 40, 80, 160];
  for (const [situation, pauses, continued, expected, lockedMs] of [
    ["a job that keeps failing at a file", failedPods, 8, 6],
    ["a job that keeps failing at a lock", failedPods, 9, 0],
    ["a job that keeps failing at a lock after files were deleted", failedPods, 8, 0, 1000],
    ["a job that keeps failing at a file, and has a lock now", failedPods, 8, 6, 90_000_000],
    ["hourly jobs", Array(8).fill(3600), 8, 0],
    ["a few manual backups", [86_400, 200, 200, 200], 8, 0],
  ] as const) {
    it(`of ${situation} are ${expected ? "incomplete" : "complete"}`, () => {
      let atMs = 0;
      const snapshots = [0, ...pauses].map((pause, index) => {
        atMs += pause * 1000;
        return { id: String(index), startMs: atMs, endMs: atMs, files: 9, continued };
      });
      assert.equal(incompleteAmong(snapshots, new Map(), lockedMs).size, expected);
    });
  }
});
