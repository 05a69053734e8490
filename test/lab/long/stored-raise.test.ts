/** The stored sites get the newest defaults with the commands that their warnings name. */
import assert from "node:assert/strict";
import type { Outdated } from "../../../src/cli/outdated/outdated.ts";
import { readStackFiles } from "../../../src/config/load.ts";
import { plannedCharts } from "../../../src/program/charts/planned-charts.ts";
import { planCluster } from "../../../src/program/plan/plan.ts";
import { runCommand } from "../support/command-line.ts";
import { storedSite } from "../support/stored-site.ts";

const archives = [
  { name: "aed55744", up: "up sol" },
  { name: "aed55744-catalogue", up: "up sol" },
  { name: "aed55744-argocd", up: "up sol --push" },
  { name: "aed55744-flux", up: "up sol --push" },
  { name: "aed55744-sveltos", up: "up sol --push" },
];

for (const { name, up } of archives) {
  describe(`the site ${name}`, function () {
    this.timeout(1_200_000);
    const { site, interrupted } = storedSite(name);
    const outdated = (...words: string[]): Promise<Outdated> => runCommand(site, 0, "outdated", ...words);

    it("gets the newest defaults along the upgrade paths, and keeps its machines and volumes", async () => {
      let rounds = 0;
      for (; (await outdated("--update", "defaults")).changes?.length; rounds++) {
        assert.ok(rounds < 4);
        await site.succeed(up);
        await site.pass(600);
      }
      assert.ok(rounds > 0);
      const charts = plannedCharts(planCluster("sol", readStackFiles(site.folder)));
      assert.deepEqual(
        charts.filter(({ chart, newest }) => chart.version !== newest).map(({ addon }) => addon),
        [],
      );
      const { versions, defaults } = await outdated();
      assert.deepEqual(
        // The state only has the minor version of Talos for downstream clusters.
        versions.filter(({ name, running, wanted }) => name !== "talos" && running !== null && running !== wanted),
        [],
      );
      assert.deepEqual([defaults?.[0]?.changes, defaults?.[0]?.warnings, interrupted()], [[], [], []]);
    });
  });
}
