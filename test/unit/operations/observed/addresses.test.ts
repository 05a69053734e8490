import assert from "node:assert/strict";
import { locatedCluster } from "../../../../src/operations/observed/addresses.ts";
import type { StoredCluster } from "../../../../src/operations/observed/stored-state.ts";
import { FakeTools, fails } from "../fake-tools.ts";

describe("a node whose address an unfinished `up` is changing", () => {
  const [old, next] = ["10.0.0.11", "10.0.0.51"];
  const stored: StoredCluster = {
    name: "sol",
    nodes: [{ name: "solcp01", address: old, addresses: [old], nextAddress: next, isUnfinished: false }],
    hasDownstream: false,
    hasOutputs: true,
  };
  let tools: FakeTools;
  beforeEach(() => {
    tools = new FakeTools();
  });
  afterEach(() => tools.close());

  it("has its old address for as long as it answers there", async () => {
    const address = async () => (await locatedCluster("sol", stored, async () => "talosconfig")).nodes[0]?.address;
    const status = { spec: { stage: "running", status: { ready: true, unmetConditions: [] } } };
    tools.answer(old, "get machinestatus -o json", JSON.stringify(status));
    assert.equal(await address(), old);
    tools.answer(old, "get machinestatus -o json", fails("connection refused"));
    assert.equal(await address(), next);
  });
});
