import assert from "node:assert/strict";
import { existsSync, globSync, readFileSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { entriesIn, hasMoved, sidebarOf } from "../../../website/sidebar.ts";

const root = resolve(import.meta.dirname, "../../..");
const pages = ["README.md", ...globSync("docs/**/*.md", { cwd: root })];

/** Returns GitHub's anchor for a heading. */
function anchorOf(heading: string): string {
  return heading
    .replace(/^#+\s*/, "")
    .toLowerCase()
    .replace(/[^a-z0-9_ -]/g, "")
    .replaceAll(" ", "-");
}

function anchors(file: string): Set<string> {
  const text = readFileSync(file, "utf8").replace(/^```[\s\S]*?^```/gm, "");
  return new Set(
    text
      .split("\n")
      .filter((line) => line.startsWith("#"))
      .map(anchorOf),
  );
}

describe("README.md and docs", () => {
  for (const page of [...pages, ...globSync("examples/*/README.md", { cwd: root })]) {
    const text = readFileSync(join(root, page), "utf8");

    it(`${page}: links are valid`, () => {
      const targets = [...text.matchAll(/\]\(([^)\s]+)\)|(?:src|srcset)="([^"]+)"/g)].map(
        ([, link, source]) => link ?? source ?? "",
      );
      const broken = targets.filter((target) => {
        if (/^https?:/.test(target)) return false;
        const [path = "", anchor] = target.split("#");
        const file = path === "" ? join(root, page) : join(root, dirname(page), path);
        return !existsSync(file) || (anchor !== undefined && !anchors(file).has(anchor));
      });
      assert.deepEqual(broken, []);
    });

    it(`${page}: npm commands exist`, () => {
      const { scripts } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
      const wanted = [...text.matchAll(/\bnpm run ([a-z:-]+)/g)].map(([, name]) => name ?? "");
      if (/\bnpm start\b/.test(text)) wanted.push("start");
      if (/\bnpm test\b/.test(text)) wanted.push("test");
      assert.deepEqual(
        wanted.filter((name) => !(name in scripts)),
        [],
      );
    });

    it(`${page}: files of the repository exist`, () => {
      const folders =
        /^(config|stacks|components|catalogue|machines|operations|facts|fleet|lab|sdks|setup|tools|examples|test|docs|\.ci|\.github)\//;
      const named = [...text.matchAll(/`([\w./-]+)`/g)].map(([, name]) => name ?? "");
      const missing = named.filter((name) => folders.test(name) && !existsSync(join(root, name)));
      assert.deepEqual(
        missing.map((name) => relative(root, join(root, name))),
        [],
      );
    });
  }

  it("docs/README.md, which is the sidebar of the website, lists each page once", () => {
    const listed = sidebarOf(root)
      .flatMap(entriesIn)
      .map(({ file }) => file);
    const wanted = pages.filter((page) => !page.endsWith("README.md") && !hasMoved(root, page));
    assert.deepEqual(listed.filter((file) => file.startsWith("docs/")).sort(), wanted.sort());
  });

  it("has four parts, and begins with the installation", () => {
    const parts = sidebarOf(root);
    assert.deepEqual(
      parts.map(({ label }) => label),
      ["Get started", "Guides", "Reference", "Development"],
    );
    assert.match(readFileSync(join(root, parts[0].entries[0].file), "utf8"), /npm install --prefix/);
  });

  it("keeps the pages and headings that messages and files of earlier releases name", () => {
    const links = readFileSync(join(import.meta.dirname, "released-links.txt"), "utf8");
    const broken = links
      .trim()
      .split("\n")
      .filter((link) => {
        const [page = "", anchor] = link.split("#");
        return !existsSync(join(root, page)) || (anchor !== undefined && !anchors(join(root, page)).has(anchor));
      });
    assert.deepEqual(broken, []);
  });
});
