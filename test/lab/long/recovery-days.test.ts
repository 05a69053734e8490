/** Plays a few days that end in a loss. `npm run days` plays more. */
import assert from "node:assert/strict";
import { RecoveryDays, recoveryDayOf } from "../days/recovery.ts";

const chosen = await Promise.all([54, 64].map((run) => recoveryDayOf(1, run)));

describe("random days with a loss in the lab", () => {
  const days = new RecoveryDays();
  after(() => days.remove());

  const killedAtNewVm = [
    { edit: "a label" },
    { lose: "the control plane" },
    { run: "recover", killedAfter: 4 },
    { run: "recover" },
  ];
  for (const steps of [...chosen, killedAtNewVm]) {
    it(`bring the data back: ${JSON.stringify(steps)}`, async () => {
      const { broken, log } = await days.play(steps);
      assert.deepEqual(broken, [], log.join("\n"));
    }).timeout(900_000);
  }
});
