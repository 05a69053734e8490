import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import { writeAtomically } from "../../../machines/tools/write-atomically.ts";
import { projectFolder } from "../../../tools/setup/places.js";

describe(".ci/run", () => {
  const files = [..."abcdefg", "parts/h"].map((name) => `test/lab/long/${name}.test.ts`);
  let cwd: string;
  const program = (name: string, script: string) =>
    writeAtomically(join(cwd, "bin", name), `#!/bin/sh\n${script}\n`, 0o755);

  beforeEach(() => {
    cwd = mkdtempSync(join(tmpdir(), "orrery-ci-"));
    cpSync(join(projectFolder, ".ci"), join(cwd, ".ci"), { recursive: true });
    for (const file of [...files, "Pulumi.x.yaml", "examples/fleet/Pulumi.x.yaml"])
      writeAtomically(join(cwd, file), "");
    for (const name of ["npm", "npx", "node"]) program(name, 'echo "$@"; echo "  2 passing (1s)"');
  });
  afterEach(() => rmSync(cwd, { recursive: true }));

  async function run(args: string[] = [], onOutput = (_: string) => {}) {
    const child = spawn("bash", [".ci/run", ...args], { cwd, env: { PATH: `${cwd}/bin:${process.env.PATH}` } });
    let output = "";
    for (const stream of [child.stdout, child.stderr]) {
      stream.on("data", (text) => {
        output += text;
        onOutput(output);
      });
    }
    const [code] = await once(child, "close");
    return { output, result: `${code}: ${output.trim().split("\n").at(-1)}` };
  }

  it("counts the tests of both suites, and a suite that stops early as a failure", async () => {
    assert.equal((await run()).result, "0: 4 passed, 0 failed");
    program("node", '[ "$1" != tools/run.js ] || { echo "  1 passing"; exit 1; }');
    assert.equal((await run()).result, "1: 3 passed, 1 failed");
  });

  for (const tool of ["biome", "tsc"]) {
    it(`starts nothing slow after an error of ${tool}`, async () => {
      program("npx", `[ "$2" != ${tool} ]`);
      const { output, result } = await run();
      assert.equal(result, "1: 0 passed, 1 failed");
      assert.doesNotMatch(output, /npm start|mocha/);
    });
  }

  it("prints a failure while the tests run, and does not wait for a process that they leave behind", async () => {
    program(
      "node",
      `[ "$1" = tools/run.js ] || exit 0
      while [ -d bin ]; do sleep 0.1; done &
      echo "first failure"
      while [ -d examples ]; do sleep 0.1; done
      printf '  5 passing\\n  2 failing\\n'; exit 2`,
    );
    const { result } = await run(["1/1"], (output) => {
      if (output.includes("first failure")) rmSync(join(cwd, "examples"), { recursive: true, force: true });
    });
    assert.equal(result, "1: 5 passed, 2 failed");
  });

  it("runs everything once in the shards of the workflow", async () => {
    const { jobs } = parse(readFileSync(join(projectFolder, ".github/workflows/ci.yml"), "utf8"));
    let output = "";
    for (const part of jobs.test.strategy.matrix.part) output += (await run([part])).output;
    assert.deepEqual(output.match(/npm test|\S+\.test\.ts/g)?.sort(), ["npm test", ...files]);
  });

  it("starts a small file with a long timeout before a large file", async () => {
    writeAtomically(join(cwd, "test/lab/long/c.test.ts"), "timeout(900_000)");
    writeAtomically(join(cwd, "test/lab/long/e.test.ts"), "\n".repeat(100));
    assert.match((await run(["1/1"])).output, /--jobs 2 \S+c\.test\.ts \S+e\.test\.ts /);
  });

  it("refuses a shard that does not exist", async () => {
    assert.match((await run(["5/4"])).result, /^2: error: unknown part "5\/4"/);
  });
});
