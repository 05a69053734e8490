/** Plays one table of scenarios in the lab and with the real API and provider. Both must have the results in the table. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { CommandSite } from "./support/command-site.ts";
import type { Results } from "./support/play-scenarios.ts";
import { RealApiSite } from "./support/real-api-site.ts";
import { scenarios } from "./support/scenarios.ts";

const script = join(import.meta.dirname, "support/play-scenarios.ts");

describe("the lab and a real Kubernetes API", () => {
  const [lab, real] = [new CommandSite(), new RealApiSite()];
  const results: Record<string, Results> = {};

  async function play(place: "lab" | "real", site: CommandSite): Promise<void> {
    await site.tool(`node ${script} ${place} ${site.folder}/scenarios`);
    results[place] = JSON.parse(site.read("scenarios/results.json"));
  }

  before(async () => {
    await Promise.all([
      lab.orrery("up luna").then(() => play("lab", lab)),
      real.start().then(() => play("real", real)),
    ]);
  });
  after(async () => {
    lab.remove();
    await real.stop();
  });

  for (const { title, name, steps, isOnlyReal } of scenarios) {
    it(title, () => {
      const expected = steps.map(({ result }) => result);
      assert.deepEqual(results.real[name], expected, "the table is wrong about the real API");
      if (!isOnlyReal) assert.deepEqual(results.lab[name], results.real[name], "the lab differs from the real API");
    });
  }
});
