/** Plays a few days of a downstream cluster with data. `npm run days` plays more. */
import assert from "node:assert/strict";
import { DownstreamDays, downstreamDayOf } from "../days/downstream.ts";

const chosen = await Promise.all([30, 50].map((run) => downstreamDayOf(1, run)));

describe("random days of a downstream cluster in the lab", () => {
  const days = new DownstreamDays();
  after(() => days.remove());

  for (const steps of chosen) {
    it(`lose nothing: ${JSON.stringify(steps)}`, async () => {
      const { broken, log } = await days.play(steps);
      assert.deepEqual(broken, [], log.join("\n"));
    }).timeout(600_000);
  }
});
