import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Outdated } from "../../../src/cli/outdated/outdated.ts";
import { latestPatch } from "../../../src/config/compatibility.ts";
import { runCommand } from "../support/command-line.ts";
import { TestSite } from "../support/site.ts";

describe("orrery outdated", () => {
  it("writes versions that the next up deploys", async function () {
    this.timeout(600_000);
    const site = new TestSite();
    try {
      site.edit("luna", (config) => {
        for (const key of Object.keys(config)) if (key !== "id" && key !== "release") delete config[key];
        Object.assign(config, {
          network: { mode: "vlan" },
          controlPlanes: { count: 1 },
          workers: {},
          addons: { spegel: true },
          acceptRisks: { "spegel-shares-images": true },
        });
      });
      const file = join(site.folder, "Pulumi.shared.yaml");
      const text = readFileSync(file, "utf8").replace(
        /kubernetes: .*/,
        "kubernetes: 1.34.1 # mine\n        charts: { spegel: 0.6.0 }",
      );
      writeFileSync(file, text);
      await site.succeed("up luna");

      const { versions }: Outdated = await runCommand(site, 0, "outdated", "luna", "--update", "newest");
      const changed = versions.filter(({ running, fits }) => running !== fits);
      assert.deepEqual(changed.map(({ name }) => name).slice(-2), ["kubernetes", "spegel"]);
      assert.equal(changed.at(-2)?.fits, latestPatch("kubernetes", "1.35"));
      assert.equal(
        readFileSync(file, "utf8"),
        changed.reduce((all, { wanted, fits }) => all.replace(wanted, fits), text),
      );

      await site.succeed("up luna");
      const after: Outdated = await runCommand(site, 0, "outdated");
      assert.deepEqual(
        after.versions.map(({ running }) => running),
        versions.map(({ fits }) => fits),
      );
    } finally {
      site.remove();
    }
  });
});
