import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import { awaitedLater, bestEffort, observe, optionalDetail } from "../../../src/model/observation.ts";

describe("observe", () => {
  it("tells an empty answer from a failed request", async () => {
    assert.deepEqual(await observe(async () => undefined), { isKnown: true, value: undefined });
    assert.deepEqual(await observe(() => Promise.reject(new Error("timeout"))), { isKnown: false, reason: "timeout" });
  });
});

describe("a failure that decides nothing", () => {
  const failing = () => Promise.reject(new Error("timeout"));

  it("only costs a message its detail", async () => {
    assert.equal(await optionalDetail(Promise.resolve("no route")), "no route");
    assert.equal(await optionalDetail(failing()), undefined);
  });

  it("doesn't fail the caller of an optional step", () => assert.doesNotReject(bestEffort(failing())));

  it("still reaches the code that awaits it later", async () => {
    const early = failing();
    awaitedLater(early);
    await setImmediate();
    await assert.rejects(early, /timeout/);
  });
});
