import assert from "node:assert/strict";
import { describeItemChange } from "../../../../../src/features/backups/cli/data-drift.ts";

describe("the next step in a line of drift", () => {
  const commandsIn = (text: string) => [...text.matchAll(/`(?:npx orrery )?([^`]+)`/g)].map(([, words]) => words);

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
