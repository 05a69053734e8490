import assert from "node:assert/strict";
import { describeItemChange } from "../../../../src/cli/drift/data-drift.ts";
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

  const item = { kind: "volume", namespace: "shop", name: "files" };
  const restore = "restore sol/media --volume shop/files --at latest";
  for (const [change, commands] of [
    [{ change: "missing" }, [restore]],
    [{ change: "recreated" }, [restore, "up sol --refresh"]],
    [{ change: "resized", from: "1Gi", to: "2Gi" }, ["up sol --refresh"]],
  ]) {
    it(`fits a volume of a downstream cluster that is ${change.change}`, () => {
      const text = describeItemChange("sol/media", { item, ...change });
      assert.match(text, /^volume shop\/files in cluster media /);
      assert.deepEqual(commandsIn(text), commands);
    });
  }
});
