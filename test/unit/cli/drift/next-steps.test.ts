import assert from "node:assert/strict";
import { describeManualChange } from "../../../../src/cli/drift/machine-drift.ts";

describe("the next step in a line of drift", () => {
  const commandsIn = (text: string) => [...text.matchAll(/`(?:npx orrery )?([^`]+)`/g)].map(([, words]) => words);

  for (const [change, commands] of [
    [{ kind: "unreadable", text: "timeout" }, ["status luna"]],
    [{ kind: "older-system", text: "runs an older Talos" }, ["up luna --refresh"]],
    [{ kind: "other-system", text: "runs a newer Talos" }, ["up luna", "replace luna wk01"]],
    [{ kind: "other-hash" }, ["up luna"]],
    [
      { kind: "configuration", paths: ["machine.env"] },
      ["kubectl annotate node wk01 orrery/catching-up=true", "up luna --refresh"],
    ],
  ]) {
    it(`fits a node with the difference ${change.kind}`, () => {
      assert.deepEqual(commandsIn(describeManualChange("luna", { node: "wk01", ...change })), commands);
    });
  }
});
