import assert from "node:assert/strict";
import { planNodes } from "../../../../src/talos/nodes/node-plan.ts";
import { addressPlan, clusterConfig, shared } from "../fixtures.ts";

function problemsOf(offline: string[], canaries: string[] = []): string[] {
  const overrides = Object.fromEntries(offline.map((name) => [name, { offline: true }]));
  const config = clusterConfig({ overrides, rollout: { canaries } });
  return planNodes(config, shared, addressPlan(config, "sol")).problems.map(
    ({ path, message }) => `${path}: ${message}`,
  );
}

describe("offline nodes in a stack file", () => {
  it("must leave a majority of the control planes", () => {
    assert.deepEqual(problemsOf(["solcp01", "solwk01", "solwk02"]), []);
    assert.deepEqual(problemsOf(["solcp01", "solcp02"]), [
      "overrides.solcp02.offline: leaves 1 of 3 control plane nodes, and etcd needs more than half",
    ]);
  });

  it("cannot be canaries", () => {
    assert.deepEqual(problemsOf(["solwk02"], ["solwk01", "solwk02"]), [
      "rollout.canaries[1]: is offline, so it cannot try a release",
    ]);
  });
});
