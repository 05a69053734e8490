/**
 * Plays a few random days, and random events from test/lab/days/skips.ts. `ORRERY_SEQUENCES=100` plays more of those
 * events.
 */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { DaysCluster } from "../days/cluster.ts";
import { playDay } from "../days/day.ts";
import { found, lastReplicaDay, refusedDay } from "../days/found.ts";
import { dayOf } from "../days/search.ts";
import { type Event, eventSequences, playEvents } from "../days/skips.ts";
import { type Step, textOf } from "../days/steps.ts";

/** Seed of the days; `npm run days` plays more. */
const seed = 1;
const chosen = await Promise.all([4, 34, 2, 7].map((run) => dayOf(seed, run)));

const stormyDay: Step[] = [
  {
    run: "orrery reboot",
    node: "lunacp02",
    meanwhile: { during: "a drain", skip: 0, event: "loses its host", node: "lunacp03", seconds: 900 },
  },
];

describe("random days of a running cluster in the lab", () => {
  const cluster = new DaysCluster();
  before(() => cluster.prepare());
  after(() => cluster.remove());

  for (const steps of [...chosen, stormyDay, lastReplicaDay, refusedDay, ...found.slice(-2)]) {
    it(`lose nothing: ${steps.map(textOf).join("; ")}`, async () => {
      const { broken, log } = await playDay(cluster, steps);
      assert.deepEqual(broken, [], log.join("\n"));
    });
  }

  it("leave no drift after successful commands", async () => {
    const steps: Step[] = [
      { run: "orrery maintain", host: "pve01", migrates: true },
      { run: "orrery resume", host: "pve01" },
      { run: "orrery reboot", node: "lunawk01" },
      { run: "orrery replace", node: "lunawk01" },
    ];
    const { broken, log } = await playDay(cluster, steps, { checksDrift: true });
    assert.deepEqual([broken, log.filter((line) => line.includes(": failed: "))], [[], []], log.join("\n"));
  });

  it("are skipped by the Orrery CLI only if the engine finds no change", async () => {
    const sequences: Event[][] = [
      ["another cluster is added", "another variable is set"],
      ["a patch is added"],
      ["the shared file gets a tag"],
      ["a secret is changed"],
      ["a variable of a provider is set"],
      ["shared publishes another release", "the preview will leave out shared"],
      ["pulumi is killed while it deploys an edit"],
      ["the release is edited", "the Orrery CLI deploys luna alone"],
      ...(await fc.sample(eventSequences, { seed, numRuns: Number(process.env.ORRERY_SEQUENCES ?? 2) })),
    ];
    const decisions = new Set<boolean>();
    for (const sequence of sequences) {
      const { skipped, wrong } = await playEvents(cluster, sequence);
      assert.deepEqual(wrong, [], sequence.join("; "));
      decisions.add(skipped.includes("luna"));
    }
    assert.equal(decisions.size, 2, "the cluster must be skipped after some sequences, and not after others");
  });
});
