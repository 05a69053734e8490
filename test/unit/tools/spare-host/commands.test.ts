import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { installedCommand } from "../../../../src/cli/init/package/install.ts";
import { isRunning } from "../../../../src/util/is-running.ts";
import { writeAtomically } from "../../../../src/util/write-atomically.ts";
import { runOrrery } from "../../../real/spare-host/commands.ts";

describe("a command of the test on a spare host", () => {
  let cwd: string;
  before(() => {
    cwd = mkdtempSync(join(tmpdir(), "orrery-host-"));
    const program = "process.stdout.write(String(process.pid)); setTimeout(() => process.exit(3), process.argv[2]);";
    writeAtomically(join(cwd, installedCommand), program);
  });
  after(() => rmSync(cwd, { recursive: true }));

  it("returns its exit code, and ends at an interrupt", async () => {
    const stop = new AbortController();
    const common = { cwd, env: process.env, signal: stop.signal };
    assert.equal(await runOrrery({ ...common, args: ["0"], onOutput() {} }), 3);
    assert.equal(await runOrrery({ ...common, args: ["100000"], onOutput: () => stop.abort() }), 130);
  });

  it("ends if the test is killed", async () => {
    const script = `const { runOrrery } = await import(${JSON.stringify(import.meta.resolve("../../../real/spare-host/commands.ts"))});
      const { signal } = new AbortController();
      await runOrrery({ args: ["300000"], cwd: ".", env: process.env, signal, onOutput: (text) => console.log(text) });`;
    const test = spawn(process.execPath, ["--input-type=module", "-e", script], { cwd });
    const pid = Number(await once(test.stdout, "data"));
    assert.ok(isRunning(pid));
    test.kill("SIGKILL");
    while (isRunning(pid)) await sleep(50);
  });
});
