import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { projectFolder } from "../../../src/setup/places.js";
import { followPage } from "../support/follow-page.ts";

const page = "docs/first-cluster.md";

function blocksOf(language: string): string[] {
  const text = readFileSync(join(projectFolder, page), "utf8");
  const blocks = [...text.matchAll(new RegExp(`^\`{3}${language}\n(.*?)^\`{3}`, "gms"))].map(([, block = ""]) => block);
  assert.notEqual(blocks.length, 0);
  return blocks;
}

describe(`the commands of ${page}, in the lab`, function () {
  this.timeout(600_000);
  let folder: string;
  let transcript: string;
  before(async () => {
    folder = mkdtempSync(join(tmpdir(), "orrery-first-"));
    transcript = await followPage(page, folder);
  });
  after(() => rmSync(folder, { recursive: true, force: true }));

  it("write the stack files that the page shows, except for the random ID", () => {
    const parsed = (text: string) => parse(text.replace(/siteId: "[0-9a-f]{8}"/, "siteId: random"));
    assert.deepEqual(
      ["shared", "luna"].map((stack) => parsed(readFileSync(join(folder, `Pulumi.${stack}.yaml`), "utf8"))),
      blocksOf("yaml").map(parsed),
    );
  });

  it("print what the page shows, except for the times", () => {
    const timeless = (text: string): string => text.replace(/, in \d.*| (\d+[hms])+(?= )/g, "").replace(/\s+/g, " ");
    for (const part of blocksOf("text").flatMap((text) => text.split("[...]"))) {
      assert.ok(timeless(transcript).includes(timeless(part)), `${part}\nis not in:\n${transcript}`);
    }
  });
});
