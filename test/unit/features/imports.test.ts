import assert from "node:assert/strict";
import { globSync, readdirSync, readFileSync } from "node:fs";
import { posix, resolve } from "node:path";
import { featureNames } from "../../../src/features.ts";

const root = resolve(import.meta.dirname, "../../..");

/** A command in the states runs this file, so it cannot move into its feature. */
const storedEntry = "components/downstream-clusters/lifecycle/replace.ts";

const featureOf = (file: string) => (file === storedEntry ? "downstream" : /^src\/features\/(\w+)\//.exec(file)?.[1]);

describe("features", () => {
  const files = globSync(["index.ts", "{components,src,tools}/**/*.{ts,js}"], {
    cwd: root,
    exclude: ["**/node_modules"],
  });
  const imports = files
    .flatMap((file) =>
      [
        ...readFileSync(resolve(root, file), "utf8").matchAll(
          /(?:from |module |import[ (]\s*|require\(\s*)"(\.[^"]+)"/g,
        ),
      ].map(([, path = ""]) => ({ file, target: posix.join(posix.dirname(file), path) })),
    )
    .filter(({ target }) => target.startsWith("src/features/"));
  const lines = (wrong: typeof imports) => wrong.map(({ file, target }) => `${file} imports ${target}`);

  it("are all in the list", () => {
    const entries = readdirSync(resolve(root, "src/features"), { withFileTypes: true });
    const folders = entries.filter((entry) => entry.isDirectory()).map(({ name }) => name);
    assert.deepEqual(featureNames.toSorted(), folders.sort());
  });

  it("are not imported by the core", () => {
    assert.deepEqual(lines(imports.filter(({ file }) => !featureOf(file) && !file.startsWith("src/features/"))), []);
  });

  it("only import those before them in the list", () => {
    const position = (file: string) => featureNames.indexOf(featureOf(file) ?? "");
    const wrong = imports.filter(({ file, target }) => featureOf(file) && position(target) > position(file));
    assert.deepEqual(lines(wrong), []);
  });
});
