import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { exampleFolder, projectFolder } from "../../../src/setup/places.js";

describe("tools/run.js", () => {
  it("starts the CLI as fleet/main.ts, which generated workflows call", () => {
    const args = [join(projectFolder, "tools/run.js"), "fleet/main.ts", "network", "--help"];
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: exampleFolder, encoding: "utf8" });
    assert.equal(status, 0, stderr);
    assert.match(stdout, /^Usage: .* network/im);
  }).timeout(60_000);
});
