import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";

const root = resolve(import.meta.dirname, "../..");

const declaration = /^export (?:async |abstract )?\w+\*? (\w+)/gm;
const namedImport = /\{([^{}]*)\}\s+from\s+"(\.[^"]+)"/g;
const wholeImport = /(?:\* (?:as \w+ )?from |import\(\s*)"(\.[^"]+)"/g;

/** Returns the exports that no other file imports, as `file name`. */
function unusedExports(texts: Map<string, string>, isChecked: (file: string) => boolean): string[] {
  const used = new Set<string>();
  for (const [file, text] of texts) {
    for (const [, names, path] of text.matchAll(namedImport))
      for (const name of names.match(/\w+/g) ?? []) used.add(`${join(dirname(file), path)} ${name}`);
    for (const [, path] of text.matchAll(wholeImport)) used.add(join(dirname(file), path));
  }
  return [...texts]
    .filter(([file]) => isChecked(file) && !used.has(file))
    .flatMap(([file, text]) =>
      [...text.replaceAll("\nexport default ", "\n").matchAll(declaration)].flatMap(([, name]) =>
        used.has(`${file} ${name}`) ? [] : `${file} ${name}`,
      ),
    );
}

describe("exports", () => {
  it("are found if no other file imports them", () => {
    const texts = new Map([
      ["a/x.ts", "export const used = 1;\nexport async function own() {}"],
      ["b/y.ts", 'import { used } from "../a/x.ts";\nimport { own } from "./z.ts";'],
    ]);
    assert.deepEqual(
      unusedExports(texts, () => true),
      ["a/x.ts own"],
    );
  });

  it("are all imported by another file", () => {
    const files = globSync(["index.ts", "{components,src,tools,test}/**/*.{ts,js}"], {
      cwd: root,
      exclude: ["**/node_modules"],
    });
    const texts = new Map(files.map((file) => [file, readFileSync(join(root, file), "utf8")]));
    const isSource = (file: string) => /^(components|src)\/.*\.ts$/.test(file);
    assert.deepEqual(unusedExports(texts, isSource), []);
  });
});
