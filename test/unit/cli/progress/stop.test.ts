import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { EventEmitter, once } from "node:events";
import { join } from "node:path";
import { type Stop, stopOn } from "../../../../src/cli/progress/stop.ts";
import { type RunContext, StackRun } from "../../../../src/cli/run/stack-run.ts";
import { projectFolder } from "../../../../src/setup/places.js";
import { nodeFlags } from "../../../../tools/node-flags.ts";

describe("cli/stop", () => {
  const cases: [signal: string, terminal: boolean, reason: string, engine: boolean, told: number][] = [
    // The terminal has already interrupted the engine.
    ["SIGINT", true, "interrupted", false, 1],
    ["SIGINT", false, "interrupted", true, 0],
    ["SIGTERM", true, "stop requested", true, 0],
    ["SIGTERM", false, "stop requested", true, 0],
    ["SIGHUP", true, "stop requested", true, 0],
  ];
  for (const [signal, terminal, reason, engine, told] of cases) {
    it(`stops at ${signal} ${terminal ? "on a terminal" : "elsewhere"}`, () => {
      const signals = new EventEmitter();
      const texts: string[] = [];
      const stop = stopOn(signals, terminal, (text) => void texts.push(text));
      assert.ok(!stop.run.aborted && !stop.engine.aborted);
      signals.emit(signal);
      assert.equal(stop.run.reason.message, reason);
      assert.equal(stop.engine.aborted, engine);
      assert.equal(texts.length, told);
    });
  }

  it("starts no operation of the engine after a stop was requested", () => {
    const signals = new EventEmitter();
    const stop: Stop = stopOn(signals, false, assert.fail);
    const run = new StackRun("luna", { options: { stop }, display: { phase() {} } } as unknown as RunContext);
    assert.equal(run.begin("planning").signal, stop.engine);
    signals.emit("SIGTERM");
    assert.throws(() => run.begin("deploying"), /^Error: stop requested$/);
    assert.equal(run.phase, "deploying");
  });

  it("continues if its output was closed", async () => {
    const args = [...nodeFlags, join(projectFolder, "src/cli/main.ts"), "--help"];
    const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "ignore"] });
    child.stdout.destroy();
    assert.deepEqual(await once(child, "exit"), [0, null]);
  });
});
