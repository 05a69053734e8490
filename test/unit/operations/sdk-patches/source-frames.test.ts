import assert from "node:assert/strict";
import { withoutOwnFrames } from "../../../../src/operations/sdk-patches/source-frames.ts";

describe("the stack frames that Pulumi prints below a refusal", () => {
  const provider = { uri: import.meta.resolve("@pulumi/command/local/command.js"), module: "@pulumi/command" };
  const own = { uri: import.meta.resolve("../../../../src/program/cluster.ts"), module: "orrery" };
  const user = { uri: "file:///site/index.ts", module: "site" };

  it("are omitted for Orrery's resources", () => {
    assert.deepEqual(withoutOwnFrames([provider, undefined, own, user]), []);
  });

  it("only show the user's code for the user's resources", () => {
    assert.deepEqual(withoutOwnFrames([provider, user, own]), [provider, user, { ...own, origin: "runtime" }]);
  });
});
