import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { projectFolder } from "../../../src/setup/places.js";
import { writeAtomically } from "../../../src/util/write-atomically.ts";

describe(".ci/run", () => {
  const files = [..."abcdefghijk", "parts/h"].map((name) => `test/lab/long/${name}.test.ts`);
  let cwd: string;
  const program = (name: string, script: string) =>
    writeAtomically(join(cwd, "bin", name), `#!/bin/sh\n${script}\n`, 0o755);
  const mochaReports = (runs: Record<string, number>, end = 'echo "  2 passing (1s)"') => {
    const lines = Object.entries(runs).map(
      ([name, count]) => `echo "  9s ${count} runs  test/lab/long/${name}.test.ts"`,
    );
    program("node", ['[ "$1" = tools/run.js ] || exit 0', 'echo "$@"', ...lines, end].join("\n"));
  };
  const started = (output: string) => output.match(/(?<=--jobs 2 .*long\/)\S+(?=\.test\.ts)|(?<=== )npm test/g)?.sort();
  const everything = [..."abcdefghijk", "npm test", "parts/h"];

  beforeEach(() => {
    cwd = mkdtempSync("/tmp/orrery-ci-");
    // Root runs the short tests as another user, who must reach this folder.
    chmodSync(cwd, 0o755);
    // The real number of shards grows with the tests.
    const script = readFileSync(join(projectFolder, ".ci/run"), "utf8").replace(/^shards=\d+$/m, "shards=8");
    writeAtomically(join(cwd, ".ci/run"), script);
    for (const file of [...files, ".nvmrc", "Pulumi.x.yaml", "examples/fleet/Pulumi.x.yaml"])
      writeAtomically(join(cwd, file), "");
    for (const name of ["npm", "npx"]) program(name, 'echo "$@"; echo "  2 passing (1s)"');
    writeAtomically(join(cwd, ".ci/core"), "# The core\n\nb  # a law\nparts/h\n");
    mochaReports({ b: 1 });
    program("git", "echo 0000002abc");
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

  it("counts the tests of all suites, and a suite that stops early as a failure", async () => {
    assert.equal((await run()).result, "0: 8 passed, 0 failed");
    mochaReports({ b: 1 }, 'echo "  1 passing"; exit 1');
    assert.equal((await run()).result, "1: 7 passed, 1 failed");
  });

  it("gives the new user's tests the full number of random histories", async () => {
    program("npm", 'echo "$1: $ORRERY_HISTORY_RUNS histories"');
    assert.match((await run(["short"])).output, /test: 4 histories/);
  });

  it("fails if a test was skipped", async () => {
    mochaReports({ b: 1 }, 'echo "  2 passing (1s)"; echo "  3 pending"');
    const { output, result } = await run(["core"]);
    assert.equal(result, "1: 2 passed, 1 failed");
    assert.match(output, /failed: long tests: core skipped 3 of its tests/);
  });

  for (const [tool, starter] of [
    ["biome", "npx"],
    ["typescript7/bin/tsc", "node"],
  ] as const) {
    it(`starts nothing slow after an error of ${tool}`, async () => {
      program(starter, `case "$*" in *${tool}*) exit 1 ;; esac`);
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

  async function startedBy(parts: string[]) {
    let output = "";
    for (const part of parts) output += (await run(part.split(" "))).output;
    return started(output);
  }

  it("runs the core and the shard of the commit, and names the other files", async () => {
    const { output } = await run();
    assert.deepEqual(started(output), ["b", "d", "npm test", "parts/h"]);
    assert.match(output, /left out of test\/lab\/long .*\na c e f g h i j k\n/);
    assert.match(output, /shard 3 of \d+\n.*\nleft out: 9 of 12 files/);
    assert.deepEqual(await startedBy(["shard 3"]), ["d"]);
  });

  it("runs the same in the jobs for a pull request", async () => {
    const { jobs } = parse(readFileSync(join(projectFolder, ".github/workflows/ci.yml"), "utf8"));
    assert.deepEqual(await startedBy(jobs.test.strategy.matrix.part), started((await run()).output));
  });

  it("has each other file in exactly one shard that a commit can select", async () => {
    const shards = Number(/shard \d+ of (\d+)/.exec((await run(["shard"])).output)[1]);
    const names = await startedBy(["short", "core"]);
    for (let commit = 0; commit < shards; commit++) {
      program("git", `echo fffff${commit.toString(16).padStart(2, "0")}abc`);
      names.push(...(await startedBy(["shard"])));
    }
    assert.deepEqual(names.sort(), everything);
  });

  it("runs the first shard outside a repository", async () => {
    program("git", "exit 128");
    assert.match((await run(["shard"])).output, /shard 1 of/);
  });

  it("runs everything once with `all`, and in fractions", async () => {
    const { output } = await run(["all"]);
    assert.deepEqual(started(output), everything);
    assert.doesNotMatch(output, /left out/);
    assert.deepEqual(await startedBy(["short", "1/4", "2/4", "3/4", "4/4"]), everything);
  });

  it("builds the website with `all`, and fails with it", async () => {
    program("npm", 'echo "  2 passing (1s)"; [ "$2" != website ]');
    assert.equal((await run()).result, "0: 8 passed, 0 failed");
    const { output, result } = await run(["all"]);
    assert.equal(result, "1: 10 passed, 1 failed");
    assert.match(output, /failed: npm run website/);
  });

  it("runs the real part for each commit and in a pull request, and the slow suites only with `all`", async () => {
    const { jobs } = parse(readFileSync(join(projectFolder, ".github/workflows/ci.yml"), "utf8"));
    const commandsOf = async (parts: string[]) => {
      let output = "";
      for (const part of parts) output += (await run(part ? [part] : [])).output;
      return output.match(/(?<=^run --silent )test:real.*/gm);
    };
    const real = ["test:real --", "test:real:kubernetes"];
    for (const parts of [[""], ["real"], jobs.test.strategy.matrix.part])
      assert.deepEqual(await commandsOf(parts), real);
    assert.deepEqual(await commandsOf(["all"]), [...real, "test:real -- --slow"]);
    assert.deepEqual(await commandsOf(["suites"]), ["test:real -- --slow"]);
  });

  it("repeats the failed files of the real part at the end, and continues", async () => {
    const suites = `printf '%s\\n' "FAILED   servers/login" "  5 passing" "  1 failing"; exit 1`;
    program("npm", `[ "$3" != test:real ] || { ${suites}; }; echo "  2 passing (1s)"`);
    const { output, result } = await run();
    assert.equal(result, "1: 11 passed, 1 failed");
    assert.match(output.split("== result")[1], /^FAILED {3}servers\/login$/m);
  });

  it("fails if the real part cannot install a program", async () => {
    program("npm", '[ "$3" != test:real ] || exit 2; echo "  2 passing (1s)"');
    assert.match((await run(["real"])).result, /^1: \d+ passed, 1 failed$/);
  });

  it("fails if the core, and only the core, runs the engine too often, or if nothing was counted", async () => {
    const budget = Number(/used 1 of its (\d+) runs/.exec((await run(["core"])).output)[1]);
    mochaReports({ b: budget - 1, "parts/h": 1, h: 5 });
    assert.equal((await run(["all"])).result, "0: 10 passed, 0 failed");
    mochaReports({ b: budget, "parts/h": 1 });
    assert.equal((await run()).result, "1: 8 passed, 1 failed");
    mochaReports({});
    assert.equal((await run(["core"])).result, "1: 2 passed, 1 failed");
  });

  it("runs the stored sites against the bundle, and counts their runs for the core", async () => {
    writeAtomically(join(cwd, "test/lab/long/stored-a.test.ts"), "");
    writeAtomically(join(cwd, ".ci/core"), "b\nstored-a\n");
    mochaReports({}, 'echo "  9s 3 runs  $6"; echo "bundle=$ORRERY_TEST_BUNDLE $6 $7"; echo "  2 passing"');
    const { output, result } = await run(["core"]);
    assert.deepEqual(output.match(/bundle=.*\S/g), [
      "bundle= test/lab/long/b.test.ts",
      "bundle=1 test/lab/long/stored-a.test.ts",
    ]);
    assert.match(output, /the core used 6 of/);
    assert.equal(result, "0: 4 passed, 0 failed");
  });

  it("fails for a file of the core that was renamed", async () => {
    rmSync(join(cwd, "test/lab/long/b.test.ts"));
    const { output, result } = await run();
    assert.match(output, /lists test\/lab\/long\/b.test.ts, which does not exist/);
    assert.equal(result, "1: 0 passed, 1 failed");
  });

  it("starts a small file with a long timeout before a large file", async () => {
    writeAtomically(join(cwd, "test/lab/long/c.test.ts"), "timeout(900_000)");
    writeAtomically(join(cwd, "test/lab/long/e.test.ts"), "\n".repeat(100));
    assert.match((await run(["1/1"])).output, /--jobs 2 \S+c\.test\.ts \S+e\.test\.ts /);
  });

  it("refuses a shard that does not exist", async () => {
    assert.match((await run(["5/4"])).result, /^2: error: unknown part "5\/4"/);
    assert.match((await run(["shard", "99"])).result, /^2: error: unknown part "shard 99"/);
  });
});
