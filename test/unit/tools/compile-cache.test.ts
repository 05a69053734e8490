import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";

describe("the compile cache, which plain pulumi loads before the program", () => {
  function runWith(...flags: string[]): string {
    const cache = import.meta.resolve("../../../tools/compile-cache.js");
    const args = [...flags, "--import", cache, "--eval", 'console.log("program")'];
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
    return `${status} ${stdout}${stderr}`;
  }

  it("stops if Node.js cannot run TypeScript", () => {
    assert.equal(
      runWith("--no-experimental-strip-types"),
      `1 error: Orrery needs Node.js 26 or newer with TypeScript enabled, and this is ${process.versions.node} without ` +
        "TypeScript; remove --no-strip-types from NODE_OPTIONS, or install the official build from nodejs.org\n",
    );
  });

  it("accepts a Node.js that can", () => assert.equal(runWith(), "0 program\n"));
});
