import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";

describe("the compile cache, which plain pulumi loads before the program", () => {
  function runAs(version: string): string {
    const pretend = `data:text/javascript,Object.defineProperty(process.versions, "node", { value: "${version}" })`;
    const cache = import.meta.resolve("../../../tools/compile-cache.js");
    const args = ["--import", pretend, "--import", cache, "--eval", 'console.log("program")'];
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
    return `${status} ${stdout}${stderr}`;
  }

  it("names exec if Node.js cannot run TypeScript", () => {
    assert.equal(
      runAs("22.17.1"),
      "1 error: Node.js 22.17.1 is too old for this program; put `npm run fleet -- exec` before the pulumi command, " +
        "or install Node.js 22.19 or newer\n",
    );
  });

  it("accepts the oldest version that exec uses", () => assert.equal(runAs("22.18.0"), "0 program\n"));
});
