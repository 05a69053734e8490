import assert from "node:assert/strict";
import { setImmediate as nextTurn } from "node:timers/promises";
import { mapConcurrently } from "../../../src/model/worker-pool.ts";

describe("the worker pool", () => {
  it("starts an item when a worker is free, and keeps the order of the results", async () => {
    const finish = new Map();
    const results = mapConcurrently(["a", "b", "c"], 2, (item) => new Promise((done) => finish.set(item, done)));
    await nextTurn();
    assert.deepEqual([...finish.keys()], ["a", "b"]);
    for (const item of ["b", "c", "a"]) {
      finish.get(item)(item.toUpperCase());
      await nextTurn();
    }
    assert.deepEqual(await results, ["A", "B", "C"]);
  });
});
