import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { deadLinks } from "../../../tools/website/dead-links.ts";

describe("the website of the manual", () => {
  it("reports links to a missing page or anchor, and links that leave its path", () => {
    const folder = mkdtempSync(join(tmpdir(), "website-"));
    try {
      const valid = ["/orrery/", "/orrery/lab/#try", "https://example.com/"];
      const dead = ["/orrery/gone/", "/orrery/lab/#tr", "#try", "/lab/", "lab.md"];
      mkdirSync(join(folder, "lab"));
      writeFileSync(join(folder, "lab/index.html"), '<h2 id="try"><a href="#try">Try</a></h2>');
      writeFileSync(join(folder, "index.html"), [...valid, ...dead].map((link) => `<a href="${link}"></a>`).join());
      const expected = dead.map((link) => `index.html: ${link}`);
      assert.deepEqual(deadLinks(folder, "/orrery/"), expected);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  it("has its own lock file, which names no registry", () => {
    const read = (file: string): string => readFileSync(join(import.meta.dirname, "../../..", file), "utf8");
    assert.ok(!read("tools/website/package-lock.json").includes('"resolved"'));
    assert.ok(!read("package-lock.json").includes("node_modules/astro"));
  });
});
