import assert from "node:assert/strict";
import { mock } from "node:test";
import { waitUntil } from "../../../src/util/wait.ts";

describe("polling", () => {
  beforeEach(() => mock.timers.enable({ apis: ["setTimeout", "Date"] }));
  afterEach(() => mock.timers.reset());

  /** Returns the result of a wait and the times of its polls, in seconds. */
  async function wait(readySeconds: number, timeoutSeconds: number) {
    const polls: number[] = [];
    let missing: string[] | undefined;
    void waitUntil(async () => {
      polls.push(Date.now() / 1000);
      return Date.now() / 1000 < readySeconds ? ["not ready"] : [];
    }, timeoutSeconds).then((result) => {
      missing = result;
    });
    for (;;) {
      await new Promise(setImmediate);
      if (missing) return { missing, polls };
      mock.timers.runAll();
    }
  }

  it("is frequent at first, then less frequent", async () => {
    const polls = [0, 0.25, 0.5, 1, 1.5, 2.5, 3.5, 4.5, 6.5, 8.5, 11.5, 16.5, 21.5];
    assert.deepEqual(await wait(20, 60), { missing: [], polls });
  });

  it("returns the unmet conditions after the timeout", async () => {
    assert.deepEqual(await wait(20, 2), { missing: ["not ready"], polls: [0, 0.25, 0.5, 1, 1.5, 2.5] });
  });
});
