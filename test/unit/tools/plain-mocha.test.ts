import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { inTests } from "../../../src/setup/in-tests.js";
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

  it("runs a file with a Node.js that cannot run TypeScript, and keeps its exit code", () => {
    const file = join(folder, "a.test.mts");
    writeFileSync(file, 'it("passes", (): void => {}); it("fails", () => { throw new Error("no"); }); it("other");');
    const output = mocha(["--no-experimental-strip-types"], [file, "-g", "passes|fails"]);
    assert.match(output, /^1 .* 1 passing.* 1 failing/s);
    assert.doesNotMatch(output, /pending/);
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
