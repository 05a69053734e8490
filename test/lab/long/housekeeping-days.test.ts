/** Plays a few days with an administrator's housekeeping. `npm run days -- --housekeeping` plays more. */
import assert from "node:assert/strict";
import { HousekeepingDays } from "../days/housekeeping/day.ts";
import { housekeepingDayOf, textOfStep } from "../days/housekeeping/steps.ts";

/** Days of the seed 1, with a step that shows that a change of the generator has kept their subject. */
const runs: [run: number, subject: RegExp][] = [
  [183, /SMBIOS serial number.*--refresh/],
  [429, /enlarges: lunawk01 scsi2; the user grows a disk: lunawk01 scsi2.*keeps the source.*removes:/],
  [251, /attaches again: lunacp01 scsi1; someone moves and keeps the source: lunacp01 nfs/],
  [691, /replaces.*adds a disk.*restores.*removes:/],
];
const chosen = await Promise.all(
  runs.map(async ([run, subject]) => ({ day: await housekeepingDayOf(1, run), subject })),
);

describe("random days with housekeeping in the lab", () => {
  const days = new HousekeepingDays();
  after(() => days.remove());

  for (const { day, subject } of chosen) {
    const text = day.steps.map(textOfStep).join("; ");
    it(`cost no data and no UUID: ${text}`, async () => {
      assert.match(text, subject, "the generator has changed; choose another day with this subject");
      const { broken, log } = await days.play(day);
      assert.deepEqual(broken, [], [...broken, ...log].join("\n"));
    }).timeout(600_000);
  }
});
