import assert from "node:assert/strict";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { writeAtomically } from "../../../machines/tools/write-atomically.ts";
import { projectFolder } from "../../../setup/places.js";
import { missingIn } from "../../tools/suites/missing.ts";
import { suiteFiles } from "../../tools/suites/plan.ts";
import { runFiles } from "../../tools/suites/run-files.ts";

describe("the other suites on this machine", () => {
  let cwd: string;
  beforeEach(() => {
    cwd = mkdtempSync(join(tmpdir(), "orrery-suites-"));
  });
  afterEach(() => rmSync(cwd, { recursive: true }));

  const file = (name: string, command: string, more = {}) => ({ name, runs: [{ commands: [command], ...more }] });
  const passes = 'echo "  2 passing (1s)"';

  async function run(files, args = []) {
    const lines: string[] = [];
    const env = { PATH: `${cwd}/bin:${process.env.PATH}` };
    const print = (line: string) => lines.push(line.replace(/ \(\d+s\)$/, ""));
    return { totals: await runFiles(files, { cwd, env, print, args }), lines };
  }

  it("continue after a file that fails, crashes or runs no test", async () => {
    const { totals, lines } = await run([
      file("a", 'echo "  1 passing"; echo "  2 failing"; exit 2'),
      file("b", "echo crashed; exit 1"),
      file("c", "echo nothing"),
      file("d", passes),
    ]);
    assert.deepEqual(totals, { passing: 3, failing: 4, skippedFiles: 0 });
    assert.deepEqual(lines, [
      "FAILED   a: tests passed: 1",
      "|   1 passing\n|   2 failing",
      "FAILED   b: tests passed: 0",
      "| crashed",
      "FAILED   c: tests passed: 0",
      "| nothing",
      "passed   d: tests passed: 2",
    ]);
  });

  it("skip a file whose header needs a missing program, and name it", async () => {
    writeAtomically(join(cwd, "bin/pebble-here"), "#!/bin/sh\n", 0o755);
    writeAtomically(join(cwd, "test/real/servers/a.test.ts"), "/** @needs pebble-here no-bao no-dex */");
    writeAtomically(join(cwd, "test/real/proxmox/b.test.ts"), "");
    const { totals, lines } = await run([...suiteFiles(cwd), file("c", passes, { needs: ["pebble-here"] })]);
    assert.deepEqual(totals, { passing: 2, failing: 0, skippedFiles: 2 });
    assert.deepEqual(lines, [
      "skipped  proxmox/b: run it by hand, because it needs Proxmox VE hosts",
      "skipped  servers/a: needs no-bao, no-dex",
      "passed   c: tests passed: 2",
    ]);
  });

  it("do not change the machine as a hosted runner does, and clean up after a failure", async () => {
    await run([file("a", "false", { setUp: ["touch set-up"], cleanUp: "touch clean" })]);
    assert.deepEqual([existsSync(join(cwd, "set-up")), existsSync(join(cwd, "clean"))], [false, true]);
  });

  it("skip the website if there is no browser, under any of its names", async () => {
    const [{ needs }] = suiteFiles(projectFolder).find(({ name }) => name === "website/browser").runs;
    assert.deepEqual(await missingIn({ PATH: cwd })(needs), ["chromium"]);
    writeAtomically(join(cwd, "google-chrome"), "#!/bin/sh\n", 0o755);
    assert.deepEqual(await missingIn({ PATH: cwd })(needs), []);
  });

  it("do not fail a file only because it lacks the title", async () => {
    const files = [file("a", 'echo "  0 passing"; exit 1 #'), file("b", 'echo "  0 passing\n  1 failing"; exit 1 #')];
    assert.equal((await run(files, ["--grep", "a"])).totals.failing, 1);
    assert.equal((await run(files)).totals.failing, 2);
  });

  it("pass a title to the file as text", async () => {
    const { lines } = await run([file("a", "printf '%s\\n'")], ["--grep", "a $(b) c"]);
    assert.equal(lines[1], "| --grep\n| a $(b) c");
  });
});
