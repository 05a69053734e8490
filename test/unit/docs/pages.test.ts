import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { addonsPage } from "../../../tools/docs/addons-page.ts";
import { conditionsPage } from "../../../tools/docs/conditions-page.ts";
import { configurationPage, configurationSections } from "../../../tools/docs/configuration-page.ts";

const root = resolve(import.meta.dirname, "../../..");

describe("docs/configuration.md", () => {
  it("matches the schemas and their comments", () => {
    const written = readFileSync(join(root, "docs/configuration.md"), "utf8");
    assert.equal(written, configurationPage(root), "run `npm run docs` and commit docs/configuration.md");
  });

  it("describes every key", () => {
    const sections = Object.values(configurationSections(root)).flat();
    const silent = sections.flatMap(({ path, rows }) =>
      rows.flatMap(({ key, comment }) => (comment.text || comment.defaultText ? [] : `${path} ${key}`)),
    );
    assert.deepEqual(silent, [], "keys without a comment in config/*.ts");
  });
});

describe("docs/conditions.md", () => {
  it("matches the table of conditions", () => {
    const written = readFileSync(join(root, "docs/conditions.md"), "utf8");
    assert.equal(written, conditionsPage(), "run `npm run docs` and commit docs/conditions.md");
  });
});

describe("docs/add-ons.md", () => {
  it("matches the catalogue", () => {
    const written = readFileSync(join(root, "docs/add-ons.md"), "utf8");
    assert.equal(written, addonsPage(root), "run `npm run docs` and commit docs/add-ons.md");
  });

  it("describes every setting, even when its schema is in another file", () => {
    const page = readFileSync(join(root, "docs/add-ons.md"), "utf8");
    const settings = page.split("\n").filter((row) => row.startsWith("| `"));
    assert.ok(settings.some((row) => row.startsWith("| `keepDays`")));
    assert.deepEqual(
      settings.filter((row) => row.endsWith("|  |")),
      [],
      "settings without a comment in their schema",
    );
  });
});
