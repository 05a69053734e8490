import assert from "node:assert/strict";
import type { NodeSettings } from "../../../../src/config/index.ts";
import { nodeSettings } from "../../../../src/config/node.ts";
import { mergeSettings } from "../../../../src/talos/nodes/node-settings.ts";

describe("settings of a node", () => {
  it("include all settings of the schema, and no others of a pool", () => {
    const keys = Object.keys(nodeSettings.shape);
    // Maps, lists and other values are merged differently; all of them keep this value.
    const pool = Object.fromEntries([...keys, "count", "hosts"].map((key) => [key, [{ name: key }]]));
    assert.deepEqual(Object.keys(mergeSettings(pool as unknown as NodeSettings)).sort(), keys.sort());
  });
});
