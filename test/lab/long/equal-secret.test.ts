import assert from "node:assert/strict";
import { runCommand } from "../support/command-line.ts";
import { addBucket, loseEverything } from "../support/recovery-site.ts";
import { TestSite } from "../support/site.ts";

describe("a Secret that is in an add-on's manifests and in backup.secrets", () => {
  const site = new TestSite();
  after(() => site.remove());

  it("counts as recovered, because the add-on creates it with the values of its backup", async () => {
    const key = await addBucket(site);
    const stringData = { password: `\${secret:shopPassword}` };
    const shop = { manifests: [{ apiVersion: "v1", kind: "Secret", metadata: { name: "login" }, stringData }] };
    const settings = { addons: { shop }, backup: { secrets: ["shop/login"] } };
    site.edit("luna", (config) => Object.assign(config, { controlPlanes: { count: 1 }, workers: {} }, settings));
    await site.succeed("up luna");
    await loseEverything(site);
    await runCommand(site, 0, "recover", "--key", key, "--yes");
    assert.deepEqual((await site.succeed("preview luna --only --refresh")).luna?.changes, []);
  });
});
