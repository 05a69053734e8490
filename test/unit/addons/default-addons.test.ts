import assert from "node:assert/strict";
import { catalogue } from "../../../src/catalogue/index.ts";
import { completeAnswers } from "../../../src/cli/init/answers.ts";
import { plannedSite, stackFilesFor } from "../../../src/cli/init/new-site.ts";
import { readStackFiles } from "../../../src/config/load.ts";
import { type ClusterPlan, planCluster } from "../../../src/program/plan/plan.ts";
import { exampleFolder } from "../../../src/setup/places.js";

function experimentalAddonsOf({ addons }: ClusterPlan): string[] {
  const experimental = catalogue().flatMap(({ name, tested }) => (tested === "objects" ? name : []));
  return addons.map(({ name }) => name).filter((name) => experimental.includes(name));
}

describe("the add-ons of a default site", function () {
  this.timeout(60_000);

  it("are not experimental after init", async () => {
    const { luna } = plannedSite(stackFilesFor(await completeAnswers({})), "luna").plans;
    assert.ok(luna);
    assert.deepEqual(experimentalAddonsOf(luna), []);
  });

  for (const stack of ["luna", "terra"]) {
    it(`are not experimental in ${stack}`, () => {
      assert.deepEqual(experimentalAddonsOf(planCluster(stack, readStackFiles(exampleFolder))), []);
    });
  }
});
