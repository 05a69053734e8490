import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { nodeProblem } from "../../../src/setup/node-features.js";
import { projectFolder } from "../../../src/setup/places.js";

describe("the check of Node.js", () => {
  const tooOld = (version: string) =>
    `Orrery needs Node.js 26 or newer, and this is ${version}; install Node.js 26 from nodejs.org`;
  let folder: string;
  before(() => {
    folder = mkdtempSync(join(tmpdir(), "orrery-node-"));
  });
  after(() => rmSync(folder, { recursive: true }));

  it("requires version 26 or newer, with TypeScript", () => {
    const problemOf = (version: string, typescript: unknown) => nodeProblem({ version, features: { typescript } });
    assert.equal(problemOf("v26.0.0", "strip"), undefined);
    assert.equal(problemOf("v27.1.0", "strip"), undefined);
    assert.equal(problemOf("v25.9.0", "strip"), tooOld("25.9.0"));
    assert.match(problemOf("v26.0.0", false) ?? "", /this is 26\.0\.0 without TypeScript; remove --no-strip-types/);
  });

  // Like a real Node.js 20, this one fails on any static import of TypeScript. `.ci/run` also tries the real one.
  const asOldNode = [
    "--no-strip-types",
    '--import=data:text/javascript,Object.defineProperty(process,"version",{value:"v20.20.2"})',
  ];
  for (const [command, args] of Object.entries({
    "npx orrery": () => ["tools/orrery.js", "init", "--help"],
    "npm start": () => ["tools/run.js", "src/cli/main.ts", "start", "--help"],
    "npm test": () => ["tools/run.js", "mocha", "--version"],
    "npm pack": () => ["tools/build.js", join(folder, "dist")],
    "plain pulumi": () => ["--import=./tools/compile-cache.js", "index.ts"],
  })) {
    it(`stops ${command} with one error, and installs nothing`, () => {
      const options = { cwd: projectFolder, env: { ORRERY_TOOLS: join(folder, "tools") }, encoding: "utf8" } as const;
      const { status, stdout, stderr } = spawnSync(process.execPath, [...asOldNode, ...args()], options);
      assert.equal(`${status} ${stdout}${stderr}`, `1 error: ${tooOld("20.20.2")}\n`);
      assert.equal(existsSync(join(folder, "tools")), false);
    });
  }
});
