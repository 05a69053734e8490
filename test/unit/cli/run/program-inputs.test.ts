import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative } from "node:path";
import { useAddonsOf } from "../../../../src/addons/plan/addon-folder.ts";
import { entryText } from "../../../../src/cli/init/templates.ts";
import { programFilesOf } from "../../../../src/cli/run/program-inputs.ts";
import { projectFolder } from "../../../../src/setup/places.js";

describe("the inputs of a site's program", () => {
  let site: string;
  beforeEach(() => {
    site = join(realpathSync(mkdtempSync(join(tmpdir(), "orrery-inputs-"))), "site");
  });
  afterEach(() => {
    useAddonsOf(projectFolder);
    rmSync(dirname(site), { recursive: true });
  });

  function filesOf(texts: Record<string, string>, folder = site): string[] | undefined {
    for (const [name, text] of Object.entries(texts)) {
      mkdirSync(dirname(join(site, name)), { recursive: true });
      writeFileSync(join(site, name), text);
    }
    useAddonsOf(folder);
    return programFilesOf(folder)?.map((file) => relative(folder, file));
  }

  it("are known for the shipped programs, and without a program", () => {
    assert.deepEqual(filesOf({}), []);
    assert.deepEqual(filesOf({ "index.ts": entryText }), ["index.ts"]);
    assert.deepEqual(filesOf({}, projectFolder), ["index.ts"]);
    assert.deepEqual(filesOf({}, join(projectFolder, "examples/site")), ["index.ts", "addons/podinfo.ts"]);
  });

  it("include imported files, also outside of the site", () => {
    const texts = {
      "index.ts": 'import type { Input } from "@pulumi/pulumi";\nimport { a } from "../common/a.ts";',
      "../common/a.ts": "export * from './b.json';\nimport '../site/index.ts';",
      "../common/b.json": '{ "process": 1 }',
    };
    assert.deepEqual(filesOf(texts), ["index.ts", "../common/a.ts", "../common/b.json"]);
  });

  it("begin with the file that Pulumi runs", () => {
    const files = { "index.ts": entryText, "src/index.ts": entryText, "src/main.ts": entryText };
    const entry = (manifest: object, project = "name: orrery") =>
      filesOf({ ...files, "package.json": JSON.stringify(manifest, undefined, "\t"), "Pulumi.yaml": project });
    assert.deepEqual(entry({ main: "src/main.ts" }), ["src/main.ts"]);
    assert.deepEqual(entry({ main: "index.ts", exports: "./src/main.ts" }), ["src/main.ts"]);
    assert.deepEqual(entry({ exports: { ".": { import: "./src/main.ts" } } }), ["src/main.ts"]);
    assert.deepEqual(entry({ main: "missing.js" }), ["index.ts"]);
    assert.deepEqual(entry({ main: "src/main.ts" }, "main: src"), ["src/index.ts"]);
  });

  for (const [title, code] of Object.entries({
    "a file": 'import { readFileSync } from "node:fs";',
    "a stack reference": 'import {\n  StackReference,\n} from "@pulumi/pulumi";',
    "a package": 'import "dotenv/config";',
    "a package behind a comment": 'import a from /* b */ "c";',
    "a missing file": 'import "./missing.ts";',
    "Orrery's internals": `import "${projectFolder}/src/config/load.ts";`,
    "a dynamic import": "await import(name);",
    "a variable": "const size = process.env.SIZE;",
    "a URL": "await fetch(url);",
    "the time": "const day = new Date();",
  })) {
    it(`are unknown if the program, a file that it imports or an add-on reads ${title}`, () => {
      assert.equal(filesOf({ "index.ts": `${entryText}${code}` }), undefined);
      assert.equal(filesOf({ "index.ts": 'import "./a.ts";', "a.ts": code }), undefined);
      assert.equal(filesOf({ "index.ts": entryText, "addons/own.ts": code }), undefined);
    });
  }
});
