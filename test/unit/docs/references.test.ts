import assert from "node:assert/strict";
import { existsSync, globSync, readFileSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { isImage, slugOf } from "../../../tools/website/addresses.ts";
import { entriesIn, sidebarOf } from "../../../tools/website/sidebar.ts";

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

/** Returns the links of a page to files, with paths from the root. */
function linksOf(page: string): { file: string; anchor?: string }[] {
  const text = readFileSync(join(root, page), "utf8");
  return [...text.matchAll(/\]\(([^)\s]+)\)|(?:src|srcset)="([^"]+)"/g)]
    .map(([, link, source]) => link ?? source ?? "")
    .filter((target) => !/^https?:/.test(target))
    .map((target) => {
      const [path = "", anchor] = target.split("#");
      return { file: path === "" ? page : relative(root, join(root, dirname(page), path)), anchor };
    });
}

const isPage = (file: string): boolean => file.endsWith(".md") && existsSync(join(root, file));

/** The website has every file that a link leads to, also through pages outside the manual. */
const reached = new Set([...pages, ...globSync("examples/*/README.md", { cwd: root })]);
for (const file of reached) if (isPage(file)) for (const link of linksOf(file)) reached.add(link.file);

describe("README.md and docs", () => {
  for (const page of [...reached].filter(isPage)) {
    it(`${page}: links are valid`, () => {
      const hasAnchor = (file: string, anchor: string): boolean =>
        isPage(file) && anchors(join(root, file)).has(anchor);
      const broken = linksOf(page).filter(
        ({ file, anchor }) =>
          file.startsWith("..") || !existsSync(join(root, file)) || (anchor !== undefined && !hasAnchor(file, anchor)),
      );
      assert.deepEqual(broken, []);
    });
  }

  it("each linked file gets an address of its own on the website", () => {
    const slugs = [...reached].filter((file) => !isImage(file)).map(slugOf);
    // Astro ignores files and folders that begin with a dot or an underscore, and rewrites other characters.
    const wrong = slugs.filter((slug, index) => !/^[a-z0-9/-]+$/.test(slug) || slugs.indexOf(slug) !== index);
    assert.deepEqual(wrong, []);
  });

  for (const page of [...pages, ...globSync("examples/*/README.md", { cwd: root })]) {
    const text = readFileSync(join(root, page), "utf8");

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
        /^(src|config|stacks|components|catalogue|machines|operations|model|cli|lab|sdks|setup|tools|examples|test|docs|\.ci|\.github)\//;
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
    const wanted = pages.filter((page) => !page.endsWith("README.md"));
    assert.deepEqual(listed.filter((file) => file.startsWith("docs/")).sort(), wanted.sort());
  });

  it("has four parts, and begins with the installation", () => {
    const parts = sidebarOf(root);
    assert.deepEqual(
      parts.map(({ label }) => label),
      ["Get started", "Guides", "Reference", "Development"],
    );
    assert.match(readFileSync(join(root, parts[0].entries[0].file), "utf8"), /npx orrery init ~\/clusters/);
  });
});
