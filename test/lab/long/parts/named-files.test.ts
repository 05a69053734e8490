import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectFolder } from "../../../../src/setup/places.js";

describe("a file of a real suite that skips all its tests", () => {
  const files = {
    partly: 'it("a", () => {}); it.skip("b");',
    suite: 'describe.skip("a", () => it("b", () => {}));',
    hook: 'describe("a", () => { before(function () { this.skip(); }); describe("b", () => it("c", () => {})); });',
    test: 'it("a", function () { this.skip(); });',
    empty: "",
  };
  const mocha = ["node_modules/mocha/bin/mocha.js", "--no-config", "--require", "./test/support/named-files.ts"];
  let folder: string;
  const pathOf = (name: string): string => join(folder, `${name}.test.ts`);

  /** Returns the exit code, and the files that the run reports. */
  function run(...args: string[]): unknown[] {
    const env = { ...process.env, TMPDIR: folder };
    const { status, stdout } = spawnSync(process.execPath, args, { cwd: projectFolder, env, encoding: "utf8" });
    return [status, ...(stdout.match(/\w+(?=\.test\.ts skipped all its tests; provide what it needs$)/gm) ?? [])];
  }

  before(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-named-"));
    for (const [name, text] of Object.entries(files)) writeFileSync(pathOf(name), text);
  });
  after(() => rmSync(folder, { recursive: true }));

  it("fails if it is named, even beside a file that runs", () => {
    assert.deepEqual(run(...mocha, ...Object.keys(files).map(pathOf)), [1, "suite", "hook", "test", "empty"]);
  });

  it("fails if it skips all those that --grep selects", () => {
    assert.deepEqual(run(...mocha, pathOf("partly"), "--grep", "b"), [1, "partly"]);
  });

  it("passes if only a pattern selects it", () => {
    assert.deepEqual(run(...mocha, pathOf("*")), [0]);
  });
});
