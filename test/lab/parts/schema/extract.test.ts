import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { extract, packages } from "../../../../src/lab/schema/extract.ts";

describe("tables of types", () => {
  for (const name of packages) {
    it(`of ${name} match the installed SDK`, () => {
      const kept = readFileSync(new URL(`../../../../src/lab/schema/${name}.json`, import.meta.url), "utf8");
      assert.equal(kept, extract(name), "run: node src/lab/schema/extract.ts");
    });
  }
});
