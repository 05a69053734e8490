import assert from "node:assert/strict";
import { isMemberOf } from "../../../../../src/features/downstream/operations/control-plane-steps.ts";
import { parseMachines } from "../../../../../src/operations/managed/machines.ts";

describe("the member of etcd of a control plane whose Machine has no node", () => {
  const addresses = [
    { type: "Hostname", address: "vm" },
    { type: "InternalIP", address: "10.10.40.17" },
  ];
  const items = [{ metadata: { name: "machine" }, spec: {}, status: { addresses } }];
  const [machine = assert.fail()] = parseMachines(JSON.stringify({ items }));
  const has = (hostname: string, address: string): boolean =>
    isMemberOf(machine, { id: "1", hostname, address, learner: false });

  it("has the name of its VM, or its address", () => {
    assert.ok(has("vm", "192.168.0.17"));
    assert.ok(has("a name from a patch", "10.10.40.17"));
    assert.ok(has("", "10.10.40.17"));
    assert.ok(!has("other", "10.10.40.18"));
  });
});
