import assert from "node:assert/strict";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { withPulumi } from "../support/automation.ts";
import { TestSite } from "../support/site.ts";

describe("an Image Factory that has lost its schematics", () => {
  const site = new TestSite(["shared"], "frr");
  after(() => site.remove());

  it("gets them again with the manual's command, which keeps the boot images", async () => {
    const page = readFileSync(join(import.meta.dirname, "../../../docs/troubleshooting.md"), "utf8");
    const [, pattern] = /pulumi up -s shared --replace '(\S+)'/.exec(page) ?? assert.fail();
    site.addCandidate();
    await site.succeed("up shared");
    const before = site.world().parts;
    rmSync(join(site.folder, ".orrery/lab/image-factory.json"));
    site.changeWorld((world) => {
      world.parts.talos.schematics = {};
    });

    const mark = site.mark();
    assert.deepEqual(await withPulumi(site, "shared", (stack, all) => stack.up({ ...all, replace: [pattern] })), []);
    assert.deepEqual(
      site.recordsSince(mark).map(({ kind }) => kind),
      ["schematic.create"],
    );
    assert.deepEqual(site.world().parts.talos.schematics, before.talos.schematics);
  });
});
