import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { isRunning } from "../../../src/util/is-running.ts";

describe("isRunning", () => {
  it("distinguishes a running process from one that has ended", () => {
    assert.deepEqual([process.pid, spawnSync("true").pid].map(isRunning), [true, false]);
  });

  it("counts the process of another user as running", () => {
    const { kill } = process;
    process.kill = () => {
      throw Object.assign(new Error("kill EPERM"), { code: "EPERM" });
    };
    try {
      assert.equal(isRunning(1), true);
    } finally {
      process.kill = kill;
    }
  });
});
