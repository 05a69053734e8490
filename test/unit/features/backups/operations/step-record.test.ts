import assert from "node:assert/strict";
import { stepIn } from "../../../../../src/features/backups/operations/data/step-record.ts";

describe("the record of a backup step", () => {
  it("has no present items in the preview of a new cluster, where they are unknown", () => {
    assert.equal(stepIn({ environment: { ORRERY_PRESENT_ITEMS: { __pulumiUnknown: true } } }).present, undefined);
    assert.deepEqual(stepIn({ environment: { ORRERY_PRESENT_ITEMS: '{"a":"b"}' } }).present, { a: "b" });
  });
});
