import assert from "node:assert/strict";
import { setTimeout as realTime } from "node:timers/promises";
import { World } from "../../../../src/lab/world/world.ts";

describe("src/lab/world clock.hold", () => {
  it("stops the virtual time during real work", async () => {
    const world = new World({ version: 1, nowMs: 0, events: [], counters: {}, records: [], parts: {} }, () => {});
    const sleeping = world.clock.sleep(5000);
    const seen = await world.clock.hold(realTime(30).then(() => world.clock.nowMs));
    assert.equal(seen, 0);
    await sleeping;
    assert.equal(world.clock.nowMs, 5000);
  });

  it("also stops a running clock, which otherwise passes by itself and runs its events", async () => {
    const { clock } = new World({ version: 1, nowMs: 0, events: [], counters: {}, records: [], parts: {} }, () => {});
    const happened = [];
    clock.handle("boot", (subject) => happened.push(subject));
    clock.schedule(500, "boot", "lunacp01");
    clock.runAt(100);
    try {
      assert.equal(await clock.hold(realTime(30).then(() => clock.nowMs)), 0);
      while (happened.length === 0) await realTime(5);
      assert.ok(clock.nowMs >= 500);
      const startMs = clock.nowMs;
      await clock.sleep(1000);
      assert.ok(clock.nowMs >= startMs + 1000);
    } finally {
      clock.stop();
    }
    const stoppedMs = clock.nowMs;
    await clock.sleep(60_000);
    assert.equal(clock.nowMs, stoppedMs + 60_000);
  });

  it("is not needed with a clock that waits until all processes are idle", async () => {
    const { clock } = new World({ version: 1, nowMs: 0, events: [], counters: {}, records: [], parts: {} }, () => {});
    const seen: number[] = [];
    clock.runWhile(async () => seen.push(clock.nowMs) % 3 === 0);
    await Promise.all([clock.sleep(300), clock.sleep(1000)]);
    clock.stop();
    assert.deepEqual(seen, [0, 0, 0, 300, 300, 300]);
  });

  it("continues after failed work", async () => {
    const world = new World({ version: 1, nowMs: 0, events: [], counters: {}, records: [], parts: {} }, () => {});
    const sleeping = world.clock.sleep(1000);
    await assert.rejects(world.clock.hold(Promise.reject(new Error("no"))), /no/);
    await sleeping;
    assert.equal(world.clock.nowMs, 1000);
  });
});
