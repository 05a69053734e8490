import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { inTests } from "../../../src/setup/in-tests.ts";
import { projectFolder } from "../../../src/setup/places.js";

describe("npx mocha", () => {
  let folder: string;
  before(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-mocha-"));
  });
  after(() => rmSync(folder, { recursive: true }));

  function mocha(flags: string[], args: string[], more: NodeJS.ProcessEnv = {}): string {
    const words = [...flags, "node_modules/.bin/mocha", ...args];
    const env = { ...process.env, [inTests]: "", ...more };
    const { status, stdout, stderr } = spawnSync(process.execPath, words, {
      cwd: projectFolder,
      env,
      encoding: "utf8",
    });
    return `${status} ${stdout}${stderr}`;
  }

  it("stops with one error if Node.js cannot run TypeScript", () => {
    assert.match(mocha(["--no-strip-types"], [join(folder, "a.test.mts")]), /^1 error: Orrery needs Node\.js 26 .*\n$/);
  });

  it("only names failed and skipped tests, unless it is asked for the list", () => {
    const file = join(folder, "b.test.mts");
    writeFileSync(file, 'it("is good", () => {}); it("is bad", () => { throw new Error("why"); }); it("is later");');
    const output = mocha([], [file]);
    assert.match(output, /failed in .*b.test.mts:.*is bad.*why.*skipped: is later.*1 passing.*1 pending.*1 failing/s);
    assert.doesNotMatch(output, /is good/);
    assert.match(mocha([], [file, "--reporter", "spec"]), /is good/);
  });

  it("runs npm test with its options if it gets no file", () => {
    const npm = join(folder, "npm-cli.js");
    writeFileSync(npm, 'console.log(process.argv.slice(2).join(" "));');
    assert.equal(mocha([], ["-g", "title"], { npm_execpath: npm }), "0 test -- -g title\n");
  });
});
