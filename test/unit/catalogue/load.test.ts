import assert from "node:assert/strict";
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { loadEntry } from "../../../src/catalogue/index.ts";

describe("catalogue: a custom file", () => {
  let folder: string;
  beforeEach(() => {
    folder = realpathSync(mkdtempSync(join(tmpdir(), "orrery entry-")));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  const module = JSON.stringify(import.meta.resolve("../../../src/addons/addon.ts"));
  const addonWith = (field: string) =>
    `import { defineAddon } from ${module};\nexport default defineAddon({ ${field} });\n`;

  const cases: [name: string, text: string, message: (path: string) => string][] = [
    [
      "a syntax error",
      "\n\nexport default {\n",
      (path) =>
        `${path}:3 cannot be loaded: Unexpected token \`<eof>\`. Expected identifier, string literal, numeric literal or [ for the computed key`,
    ],
    [
      "an import of a missing file",
      'import "./nowhere.ts";\n',
      (path) => `${path} cannot be loaded: Cannot find module '${join(path, "../nowhere.ts")}' imported from ${path}`,
    ],
    [
      "no add-on as default export",
      'export const name = "own";\n',
      (path) => `${path} must have a default export created with defineAddon`,
    ],
    [
      "definitions in a list",
      addonWith('definitions: [{ group: "example.net", version: "v1", namespaced: ["Example"] }]'),
      (path) => `${path}: definitions must be an object with API versions as its keys, such as example.net/v1`,
    ],
    ["leftTo", addonWith('leftTo: "Talos"'), (path) => `${path}: leftTo is not a field of an add-on; use keptBy`],
  ];
  for (const [name, text, message] of cases) {
    it(`is rejected with its path for ${name}`, () => {
      const path = join(folder, "own.ts");
      writeFileSync(path, text);
      assert.throws(() => loadEntry(path), { message: message(path) });
    });
  }
});
