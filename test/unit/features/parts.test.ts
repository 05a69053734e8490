import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { resolve } from "node:path";
import { featureNames } from "../../../src/features.ts";

const root = resolve(import.meta.dirname, "../../..");

function matchesIn(file: string, pattern: RegExp): string[] {
  return [...readFileSync(resolve(root, file), "utf8").matchAll(pattern)].map(([, key = ""]) => key);
}

describe("the parts of features", () => {
  const declared = matchesIn("src/features/feature.ts", /^ {2}(\w+)\?:/gm);
  const asked = new Set(
    globSync("{components,src,tools}/**/*.ts", { cwd: root, exclude: ["**/node_modules"] }).flatMap((file) =>
      matchesIn(file, /\bfeatureParts(?:<.*>)?\(\s*"(\w+)"/g),
    ),
  );

  it("are requested by the keys that `Feature` declares", () => {
    assert.deepEqual([...asked].sort(), declared.toSorted());
  });

  for (const name of featureNames) {
    it(`of ${name} all load, are requested, and have the order of \`Feature\``, async () => {
      const entry: Record<string, () => unknown> = (await import(`../../../src/features/${name}/feature.ts`)).default;
      const keys = Object.keys(entry);
      assert.deepEqual(
        keys,
        declared.filter((key) => asked.has(key) && keys.includes(key)),
      );
      for (const [key, load] of Object.entries(entry)) {
        assert.notDeepEqual(Object.keys(load() ?? {}), [], `${key} is empty`);
      }
    }).timeout(60_000);
  }
});
