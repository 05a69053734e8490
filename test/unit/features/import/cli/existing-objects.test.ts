import assert from "node:assert/strict";
import { repair } from "../../../../../src/cli/state-repair/repair.ts";
import { candidateOf, finishedWork } from "../../../../../src/features/import/cli/existing-objects.ts";

const planned = (type: string, inputs: Record<string, unknown>) => ({ urn: `urn:${type}::x`, type, inputs });
const vnet = planned("proxmoxve:sdn/vnet:Vnet", { resourceId: "vnet102", zone: "evpnz1" });
const subnet = planned("proxmoxve:sdn/subnet:Subnet", { vnet: "vnet102", cidr: "10.102.0.0/24" });
const file = planned("proxmoxve:download/file:File", { datastoreId: "local", contentType: "iso", fileName: "a.iso" });

describe("the state of existing objects", () => {
  it("has their IDs in the outputs, where the provider reads them, after an import and after an interruption", () => {
    for (const [resource, id] of [
      [subnet, "evpnz1-10.102.0.0-24"],
      [file, "local:iso/a.iso"],
    ] as const) {
      const imported = candidateOf(resource, [vnet], { nodes: [], guests: [] });
      const { state } = repair({
        deployment: { resources: [vnet], pending_operations: [{ resource, type: "creating" }] },
      });
      assert.deepEqual([imported?.outputs?.id, state.deployment?.resources?.[1]?.outputs?.id], [id, id]);
    }
  });

  it("has the defaults of an applier, without which it would be replaced", () => {
    const [applier] = finishedWork([planned("proxmoxve:sdn/applier:Applier", { onDestroy: false })], []);
    assert.deepEqual(applier?.outputs, { id: "imported", onCreate: true, onDestroy: false });
  });
});
