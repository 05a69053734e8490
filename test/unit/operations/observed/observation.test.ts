import assert from "node:assert/strict";
import { observe } from "../../../../src/operations/observed/observation.ts";

describe("observe", () => {
  it("tells an empty answer from a failed request", async () => {
    assert.deepEqual(await observe(async () => undefined), { isKnown: true, value: undefined });
    assert.deepEqual(await observe(() => Promise.reject(new Error("timeout"))), { isKnown: false, reason: "timeout" });
  });
});
