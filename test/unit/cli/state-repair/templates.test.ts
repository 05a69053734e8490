import assert from "node:assert/strict";
import { repair } from "../../../../src/cli/state-repair/repair.ts";
import { withTemplateIds } from "../../../../src/cli/state-repair/templates.ts";
import { types } from "../../../../src/model/resource-types.ts";

describe("an interrupted creation of a VM template", () => {
  const tags = ["orrery-template", "v1"];
  const inputs = { name: "talos-v1", nodeName: "pve01", tags, template: true };
  const resource = { urn: "template", type: types.vm, inputs };
  const state = { deployment: { resources: [], pending_operations: [{ type: "creating", resource }] } };
  const own = { vmId: 100, name: "talos-v1", host: "pve01", tags };
  const adopted = async (...guests) => repair(await withTemplateIds(state, async () => guests)).adopted;

  it("adopts its VM, but not that of another management cluster", async () => {
    const other = { ...own, vmId: 101, tags: ["orrery-template-102", "v1"] };
    assert.deepEqual(await adopted(other, own), [{ urn: "template", id: "100" }]);
    assert.deepEqual(await adopted(other), []);
  });

  it("adopts none of two equal VMs", async () => {
    assert.deepEqual(await adopted(own, { ...own, vmId: 101 }), []);
  });
});
