import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { runCommand } from "../support/command-line.ts";
import { stopVms, withLab } from "../support/outside-pulumi.ts";
import { TestSite } from "../support/site.ts";

describe("the loss of all control planes while a change is pending", () => {
  const site = new TestSite([]);
  after(() => site.remove());

  it("leads to `restore`, after which `up` finishes", async () => {
    cpSync(join(import.meta.dirname, "../cases/lost-control-planes-with-pending-change"), site.folder, {
      recursive: true,
    });
    await site.succeed("up");
    const { snapshot } = await runCommand(site, 0, "backup", "x");
    await withLab(site, ({ env }) => stopVms(env, ["xcp01", "xcp02", "xcp03"], "delete"));
    cpSync(join(site.folder, "next.yaml"), join(site.folder, "Pulumi.x.yaml"));
    for (const line of ["up x --only --refresh", "up x --only"]) {
      const { failure } = (await site.run(line)).stacks[0] ?? {};
      assert.match(JSON.stringify(failure), /cluster x has lost its data/);
      assert.match(failure?.next ?? "", /restore x --from <snapshot>/);
    }
    await runCommand(site, 0, "restore", "x", "--from", snapshot);
    const { summary } = (await site.succeed("up x --only --refresh")).x ?? {};
    assert.deepEqual(summary?.kind === "cluster" && summary.nodes.map(({ state }) => state), [
      "ready",
      "ready",
      "ready",
    ]);
  });
});
