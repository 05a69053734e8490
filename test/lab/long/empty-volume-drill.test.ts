import assert from "node:assert/strict";
import { runCommand } from "../support/command-line.ts";
import { deployShop } from "../support/shop-site.ts";
import { TestSite } from "../support/site.ts";

describe("a drill with an empty volume", () => {
  const site = new TestSite();
  after(() => site.remove());

  it("skips that volume, and tests the rest", async () => {
    const key = await deployShop(site);
    await runCommand(site, 0, "backup", "luna");
    const [{ data }] = (await runCommand(site, 0, "drill", "--key", key)).clusters;
    assert.match(data.find(({ kind }) => kind === "volume").skipped, /^it was empty at /);
    assert.ok(data.find(({ kind }) => kind === "database").contents);
  });
});
