import assert from "node:assert/strict";
import { openRig, type Rig } from "./operations-rig.ts";

describe("a canary that an earlier run has upgraded", () => {
  let rig: Rig;
  after(() => rig.close());

  it("fails the next run while it is not ready, unless readiness is not required", async () => {
    rig = await openRig("v1.13.9", [11, 21]);
    Object.assign(rig.options, { canaries: { nodes: ["node21"], release: { talos: "v1.13.9" } } });
    await rig.upgrade({}).run();
    Object.assign(rig.lab.talos.kubernetes() ?? {}, { cniRunning: () => false });
    await assert.rejects(rig.upgrade({}).run(), /the canary node21 is not ready; set the previous release/);
    rig.options.requireReady = false;
    await rig.upgrade({}).run();
  });
});
