import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { projectFolder } from "../../../../src/setup/places.js";
import { writeAtomically } from "../../../../src/util/write-atomically.ts";

describe("the report of the engine's runs", () => {
  const folder = mkdtempSync(join(tmpdir(), "orrery-runs-"));
  const suite = (first: string, second: string): string => `
    const run = (line) => () => void require("node:child_process").execSync(line, { env: { PATH: process.env.PATH } });
    describe("suite", () => {
      before(run("${first}"));
      it("test", run("${second}"));
      after(run("pulumi destroy"));
    });`;
  before(() => {
    writeAtomically(join(folder, "pulumi"), "#!/bin/sh\n", 0o755);
    writeAtomically(join(folder, "a.cjs"), suite("pulumi up", "pulumi version; pulumi stack import"));
    writeAtomically(join(folder, "b.cjs"), suite("pulumi up; pulumi refresh", "pulumi preview"));
  });
  after(() => rmSync(folder, { recursive: true }));

  for (const mode of ["--no-parallel", "--parallel"]) {
    it(`counts them for each file, also in hooks and child processes, with ${mode}`, () => {
      const args = ["node_modules/mocha/bin/mocha.js", mode, "--jobs", "2", join(folder, "*.cjs")];
      const options = { cwd: projectFolder, env: { PATH: folder }, encoding: "utf8" } as const;
      const lines = execFileSync(process.execPath, args, options).matchAll(/^ +\d+s +(\d+) runs {2}\S+\/(\w)\.cjs$/gm);
      assert.deepEqual([...lines].map(([, runs, file]) => `${file} ${runs}`).sort(), ["a 2", "b 4"]);
    });
  }
});
