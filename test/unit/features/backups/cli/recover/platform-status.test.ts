import assert from "node:assert/strict";
import { wholeHealth } from "../../../../../../src/features/backups/cli/recover/platform-status.ts";

describe("the health at the end of a recovery", () => {
  const platform = { state: "healthy", addons: [], causes: [], applications: [] };
  const nodes = [{ name: "cp1", role: "controlplane", state: "ready" }];
  const summary = { nodes, etcd: { members: [{ node: "cp1" }], alarms: [] }, downstream: [], platform };

  it("is healthy if the machines and the add-ons are", () => {
    assert.deepEqual(wholeHealth("luna", summary, platform), platform);
  });

  it("counts etcd and the machines of downstream clusters", () => {
    const downstream = [{ name: "media", state: "0 of 3 machines ready", machines: { ready: 0, total: 3 } }];
    const { state, causes } = wholeHealth(
      "luna",
      { ...summary, downstream, etcd: { ...summary.etcd, alarms: ["NOSPACE"] } },
      platform,
    );
    assert.equal(state, "degraded");
    assert.deepEqual(
      causes.map(({ reason }) => reason),
      ["etcd has the alarm NOSPACE", "downstream cluster media: 0 of 3 machines ready"],
    );
  });
});
