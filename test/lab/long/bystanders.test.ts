/** Plays a few days on which an administrator puts other objects in Orrery's way. `npm run days -- --bystanders` plays more. */
import assert from "node:assert/strict";
import { BystanderDays } from "../days/bystanders/day.ts";
import { bystanderDayOf, textOfStep } from "../days/bystanders/steps.ts";

/** Days of the seed 1, with a step that shows that a change of the generator has kept their subject. */
const runs: [run: number, subject: RegExp][] = [
  [157, /deletes lunawk02; someone gives each free ID/],
  [45, /deletes the template; someone gives each free ID/],
  [2, /connects a VM to the VNet.*restores as unique with another ID/],
  [43, /attaches a disk to lunawk02; remove lunawk02/],
  [57, /adds a rule at the top of the security group.*destroy/],
  [51, /adds a DHCP reservation.*destroy/],
];
const chosen = await Promise.all(runs.map(async ([run, subject]) => ({ day: await bystanderDayOf(1, run), subject })));

describe("random days with bystanders in the lab", () => {
  const days = new BystanderDays();
  after(() => days.remove());

  for (const { day, subject } of chosen) {
    const text = day.steps.map(textOfStep).join("; ");
    it(`change nothing foreign: ${text}`, async () => {
      assert.match(text, subject, "the generator has changed; choose another day with this subject");
      const { broken, log } = await days.play(day);
      assert.deepEqual(broken, [], [...broken, ...log].join("\n"));
    }).timeout(600_000);
  }
});
