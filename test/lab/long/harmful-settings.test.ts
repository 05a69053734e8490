import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { ConfigError } from "../../../config/problems.ts";
import { caseFolder } from "../../unit/stacks/plan/cases.ts";
import { TestSite } from "../support/site.ts";

describe("a setting that only deployed clusters can have", () => {
  const site = new TestSite([]);
  after(() => site.remove());
  const setCondition = (condition: string) =>
    site.edit("x", (config) =>
      Object.assign(config, { rollout: { healthChecks: [{ resource: "nodes", condition }] } }),
    );

  it("makes the stack file invalid before the first `up`, and is a warning afterwards", async () => {
    cpSync(caseFolder("add-ipv6"), site.folder, { recursive: true });
    setCondition("Ready=True");
    for (const line of ["preview x", "up x"]) await assert.rejects(site.run(line), ConfigError);
    setCondition("Ready");
    await site.succeed("up x");
    setCondition("Ready=True");
    const { x } = await site.succeed("preview x --only");
    assert.match(x?.warnings.join() ?? "", /is not the type of a condition/);
  });
});
