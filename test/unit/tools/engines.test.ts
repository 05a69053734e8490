import assert from "node:assert/strict";
import { satisfies } from "semver";
import lock from "../../../package-lock.json" with { type: "json" };

describe("the dependencies of the package", () => {
  // npm prints five lines of warnings for each one that does not.
  it("accept Node.js 20, except for the SDK of Pulumi", () => {
    const newer = Object.entries(lock.packages).filter(
      ([, { dev, engines }]) => !dev && !satisfies("20.19.0", engines?.node ?? "*"),
    );
    assert.deepEqual(
      newer.map(([path]) => path),
      ["node_modules/@pulumi/pulumi"],
    );
  });
});
