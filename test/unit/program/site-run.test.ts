import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";

describe("the run of a stack", () => {
  it("refuses an old Node.js in a project without nodeargs", () => {
    const program = `
      import { runInSite } from ${JSON.stringify(import.meta.resolve("../../../src/program/site-run.ts"))};
      Object.defineProperty(process, "version", { value: "v24.21.0" });
      await runInSite(async () => ({}), {}).catch((error) => console.log(error.message));`;
    const { stdout } = spawnSync(process.execPath, ["--input-type=module", "--eval", program], { encoding: "utf8" });
    assert.match(stdout, /^Orrery needs Node\.js 26 or newer, and this is 24\.21\.0; install Node\.js 26 from/);
  });
});
