import assert from "node:assert/strict";
import { clusterSchema } from "../../../src/config/index.ts";
import { controlPlanes, metalNode, nodeOverride, nodeSettings, workerPool } from "../../../src/config/node.ts";
import { patchKeys, settingTimings } from "../../../src/config/timings.ts";

describe("the times at which settings take effect", () => {
  it("are known for each key of a node, a pool and `machine`, and for no other", () => {
    const volume = nodeSettings.shape.userVolumes.unwrap().element;
    const keys = new Set([
      ...[nodeOverride, workerPool, controlPlanes, metalNode].flatMap(({ shape }) => Object.keys(shape)),
      ...Object.keys(volume.shape).map((key) => `userVolumes[].${key}`),
      ...Object.keys(clusterSchema.shape.machine.unwrap().shape).map((key) => `machine.${key}`),
    ]);
    const answered = Object.values(settingTimings).flatMap((all) => all.map((each) => [each].flat()[0]));
    assert.deepEqual(new Set([...answered, ...patchKeys]), keys, "add the key to src/config/timings.ts");
  });
});
