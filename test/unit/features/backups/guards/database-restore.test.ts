import assert from "node:assert/strict";
import { creationVerdict } from "../../../../../src/features/backups/guards/database-restore.ts";

const place = { namespace: "shop", name: "orders" };
const unknown = { isKnown: false, reason: "timeout" } as const;
const bucketWith = (...numbers: number[]) => ({
  isKnown: true as const,
  value: numbers.map((number) => ({ number, points: [{ folder: "", id: "", time: "" }] })),
});

describe("a new database with the setting databases", () => {
  for (const settings of [{ generation: 2 }, { generation: 2, restoreFrom: 1 }, { generation: 1 }]) {
    it(`is refused for ${JSON.stringify(settings)} after a second loss, with hints that work`, () => {
      const judge = (chosen: typeof settings) => creationVerdict(place, chosen, bucketWith(1, 2), true);
      assert.match(judge(settings).refusal ?? "", /\{ generation: 3, restoreFrom: 2 \}.*\{ generation: 3 \}/);
      assert.match(judge({ generation: 3, restoreFrom: 2 }).warning ?? "", /is restored from generation 2/);
      assert.match(judge({ generation: 3 }).warning ?? "", /starts empty/);
    });
  }

  it("is refused for a generation without a backup", () => {
    const { refusal = "" } = creationVerdict(place, { generation: 3, restoreFrom: 2 }, bucketWith(1), true);
    assert.match(refusal, /generation 2 has no complete backup.*restoreFrom: 1/);
  });

  it("gets a warning if it was deployed before, and the bucket has no backup", () => {
    assert.match(creationVerdict(place, { generation: 1 }, bucketWith(), true).warning ?? "", /starts empty/);
    assert.deepEqual(creationVerdict(place, { generation: 1 }, bucketWith(), false), {});
  });

  it("only needs the bucket if its add-on was deployed before", () => {
    assert.deepEqual(creationVerdict(place, { generation: 1 }, unknown, false), {});
    assert.match(creationVerdict(place, { generation: 1 }, unknown, true).refusal ?? "", /unknown: timeout/);
  });
});
