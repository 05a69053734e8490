import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { satisfies } from "semver";
import lock from "../../../package-lock.json" with { type: "json" };
import { oldestNode } from "../../../src/setup/node-features.js";

describe("the package", () => {
  it("requires the Node.js that set-up accepts", () => assert.equal(lock.packages[""].engines.node, `>=${oldestNode}`));

  // npm prints five lines of warnings for each one that does not.
  it("only has dependencies that accept the pinned version", () => {
    const pinned = readFileSync(new URL("../../../.nvmrc", import.meta.url), "utf8").trim();
    const newer = Object.entries(lock.packages).filter(
      ([, { dev, engines }]) => !dev && !satisfies(pinned, engines?.node ?? "*"),
    );
    assert.deepEqual(
      newer.map(([path]) => path),
      [],
    );
  });
});
