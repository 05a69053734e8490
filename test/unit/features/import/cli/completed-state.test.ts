import assert from "node:assert/strict";
import { outputsIn } from "../../../../../src/cli/state/format.ts";
import { completed } from "../../../../../src/features/import/cli/completed-state.ts";
import { types } from "../../../../../src/model/resource-types.ts";

describe("the state after an import", () => {
  for (const type of [types.stack, types.deletionGuard]) {
    it(`has the versions that the nodes run in ${type}`, () => {
      const outputs = { nodes: [], talosconfig: "", release: { talos: "v1.14.1", kubernetes: "1.36.4" } };
      const resources = [{ urn: `urn:pulumi:luna::orrery::${type}::luna`, type, outputs }];
      const running = { talos: "v1.13.9", kubernetes: "1.35.2" };
      assert.deepEqual(outputsIn(completed({ deployment: { resources } }, [running], [])).release, running);
    });
  }
});
