import assert from "node:assert/strict";
import { pointFor } from "../../../../../../src/features/backups/operations/data/point-for.ts";
import type { BackupItem, RestorePoint } from "../../../../../../src/features/backups/operations/data/types.ts";

const day = (number: number): string => `2026-05-${number}T00:00:00.000Z`;
const points: RestorePoint[] = [
  { folder: "a", id: "first", time: day(11) },
  { folder: "a", id: "second", time: day(13) },
  { folder: "b", id: "empty", time: day(15), isUnrelated: true },
];

describe("the backup of a lost item", () => {
  const cases: [kind: BackupItem["kind"], until: number | undefined, expected: RestorePoint | undefined][] = [
    ["volume", undefined, points[1]],
    ["volume", 12, points[0]],
    ["volume", 16, points[1]],
    ["volume", 10, undefined],
    ["secret", 10, points[1]],
    ["database", 12, { folder: "a", id: "", time: day(12) }],
    ["database", 14, points[1]],
  ];
  for (const [kind, until, expected] of cases) {
    it(`is that of ${expected?.time ?? "no time"} for a ${kind} until ${until ?? "now"}`, () => {
      assert.deepEqual(pointFor({ kind }, points, { until: until ? day(until) : undefined }), expected);
    });
  }

  it("needs a choice if the replaced item has continued its backups", () => {
    const item: BackupItem = { kind: "volume", namespace: "shop", name: "files" };
    const contested: RestorePoint = { folder: "a", id: "production", time: day(16), isContested: true };
    const both = [points[0], contested, { folder: "b", id: "copy", time: day(15) }];
    assert.throws(() => pointFor(item, both, {}), /shop\/files has two lines.*--line earlier/);
    const chosen = (["earlier", "later"] as const).map((line) => pointFor(item, both, { line })?.id);
    assert.deepEqual(chosen, ["production", "copy"]);
    assert.equal(pointFor(item, points, { line: "earlier" }), points[1]);
  });
});
