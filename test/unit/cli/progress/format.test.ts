import assert from "node:assert/strict";
import { duration } from "../../../../src/cli/progress/format.ts";

describe("a duration", () => {
  it("carries rounded seconds into the minutes", () => {
    assert.deepEqual([119.4, 119.6, 239.4, 239.6].map(duration), ["119 s", "2 min 0 s", "3 min 59 s", "4 min 0 s"]);
  });
});
