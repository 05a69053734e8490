import assert from "node:assert/strict";
import type { GateNode } from "../../../../src/operations/clients/cluster-nodes.ts";
import { ClusterTools } from "../../../../src/operations/clients/cluster-tools.ts";
import { FakeTools, fails } from "../fake-tools.ts";

describe("tools of a cluster", () => {
  let fake: FakeTools;
  beforeEach(() => {
    fake = new FakeTools();
  });
  afterEach(() => fake.close());

  it("reach a control plane that has moved while the endpoint is down, and ask it first from then on", async () => {
    const node: GateNode = { name: "solcp01", role: "controlplane", address: "10.0.0.11" };
    const tools = new ClusterTools({ name: "sol", talos: "v1.13.9", nodes: [node], talosconfig: async () => "" });
    node.address = "10.0.0.31";
    fake.answer(node.address, "kubeconfig -", "kubeconfig");
    fake.answer("cluster", "version", fails("dial tcp: connect: connection refused"));
    fake.answer("cluster", "version --server https://10.0.0.31:6443", "answer");
    const ask = () => tools.use(async ({ kubectl }) => (await kubectl()).kubectl("version"));
    assert.deepEqual([await ask(), await ask()], ["answer", "answer"]);
    assert.equal(fake.calls(/^kubectl/).length, 3);
  });
});
