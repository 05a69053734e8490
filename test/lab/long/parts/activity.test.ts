import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { Activity } from "../../../../src/lab/world/activity.ts";

describe("the activity of the lab's processes", () => {
  it("is idle while a child waits, and never while it computes", async function () {
    if (process.platform !== "linux") this.skip();
    const activity = new Activity();
    const child = spawn("sh", ["-c", "read line; echo; while :; do :; done"]);
    try {
      while (!(await activity.isIdle()));
      child.stdin.write("\n");
      await once(child.stdout, "data");
      for (let look = 0; look < 20; look += 1) assert.equal(await activity.isIdle(), false);
    } finally {
      child.kill();
    }
  });
});
