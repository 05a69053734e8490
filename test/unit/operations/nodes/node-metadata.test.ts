import assert from "node:assert/strict";
import type { KubernetesNode } from "../../../../src/operations/clients/kubernetes-nodes.ts";
import { NodeMetadata } from "../../../../src/operations/nodes/node-metadata.ts";
import { alone } from "../../../support/plain-operations.ts";
import { FakeTools, fails } from "../fake-tools.ts";

describe("the preview of taints and labels", () => {
  let tools: FakeTools;
  beforeEach(() => {
    tools = new FakeTools();
  });
  afterEach(() => tools.close());

  it("warns if it cannot read the nodes", async () => {
    const node = { name: "solcp01", role: "controlplane", address: "10.0.0.11" } as const;
    tools.answer(node.address, "kubeconfig -", "kubeconfig");
    tools.answer("cluster", "get nodes -o json", fails("forbidden"));
    const logged: string[] = [];
    const metadata = new NodeMetadata({
      ...alone,
      cluster: { name: "sol", talos: "v1.11.5", nodes: [node], talosconfig: async () => "talosconfig" },
      planned: [],
      isRefreshed: true,
      log: (message) => void logged.push(message),
    });
    assert.deepEqual(await metadata.describeDue([{ name: node.name } as KubernetesNode]), []);
    assert.match(logged.join(), /^cannot check the taints and labels of nodes: .*forbidden/);
  });
});
