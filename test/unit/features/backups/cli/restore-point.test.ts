import assert from "node:assert/strict";
import { choosePoint } from "../../../../../src/features/backups/cli/restore-point.ts";
import type { BackupItem, RestorePoint } from "../../../../../src/features/backups/operations/data/types.ts";

describe("restore --at", () => {
  const points: RestorePoint[] = [
    { folder: "old", id: "first", time: "2025-03-01T02:00:00.700Z" },
    { folder: "old", id: "end-of-wal", time: "2025-03-02T02:00:00.000Z" },
    { folder: "new", id: "empty", time: "2025-03-05T02:00:00.000Z", isUnrelated: true },
  ];
  const choose = (kind: BackupItem["kind"], at: string) => choosePoint({ kind, namespace: "a", name: "b" }, points, at);

  for (const [kind, at, expected] of [
    ["volume", "latest", points[1]],
    ["volume", "empty", points[2]],
    ["volume", "2025-03-02 03:59+02:00", points[0]],
    ["database", "2025-03-01T02:00:00Z", points[0]],
    ["database", "2025-03-01T15:30+02:00", { folder: "old", id: "", time: "2025-03-01T13:30:00.000Z" }],
    ["database", "2025-03-04T00:00Z", points[1]],
  ] as const) {
    it(`chooses the backup of a ${kind} for ${at}`, () => assert.deepEqual(choose(kind, at), expected));
  }

  it("replays the whole WAL for the time that `recover` prints, because no commit follows it", () => {
    const database: BackupItem = { kind: "database", namespace: "a", name: "b" };
    assert.equal(choosePoint(database, points.slice(0, 2), "2025-03-02T02:00:00.000Z").id, "end-of-wal");
  });

  it("refuses a time that is ambiguous or has no backup", () => {
    for (const at of ["2025-03-02", "2025-03-02T10:00", "2025-02-30T10:00Z", "yesterday", "1"]) {
      assert.throws(() => choose("volume", at), /or a time with its zone/, at);
    }
    assert.throws(() => choose("volume", "2025-01-01T00:00Z"), /oldest backup of volume a\/b, 2025-03-01T02:00:00Z/);
    assert.throws(() => choose("database", "2999-01-01T00:00Z"), /must be in the past/);
  });
});
