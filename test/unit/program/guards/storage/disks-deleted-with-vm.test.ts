import assert from "node:assert/strict";
import { types } from "../../../../../src/model/resource-types.ts";
import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { urnOf } from "../../../../../src/model/urn.ts";
import { VmDeletions } from "../../../../../src/operations/observed/vm-deletions.ts";
import { deletedDisks } from "../../../../../src/program/guards/storage/disks-deleted-with-vm.ts";
import { apiWith } from "../../../../support/guards.ts";

describe("the disks of a removed node", () => {
  const silent = { kind: "unknown", reason: "timeout" };
  const own = (config: object) => ({ kind: "own", guest: { host: "a", config } });
  for (const [situation, ownership, live, isRefused] of [
    ["it has none", own({}), { host: "a" }, false],
    ["one was detached", own({ unused0: "lvm:vm-100-disk-1" }), { host: "a" }, true],
    ["its VM cannot be read", silent, { host: "a" }, true],
    ["its host is offline", silent, { host: "a", isOffline: true }, false],
    ["Proxmox VE does not list it", silent, undefined, false],
    ["another guest has its ID", { kind: "lost" }, { host: "a" }, false],
  ] as const) {
    it(`${isRefused ? "stop" : "do not stop"} the run if ${situation}`, async () => {
      const vmRecords = { vms: { wk: { disks: [] } } };
      const deployed = { nodes: new Map([["wk", { live }]]), resources: StoredResources.none, vmRecords };
      const removed = [{ claim: { name: "wk", vmId: 100 }, ownership }];
      const found = await deletedDisks(new VmDeletions(apiWith(), []), removed, deployed, false);
      assert.deepEqual(
        found.map((each) => each.kind),
        isRefused ? [ownership.kind === "unknown" ? "unknown" : "refusal"] : [],
      );
    });
  }

  it("are judged with the VM in the state, whose host the provider uses", async () => {
    const urn = urnOf({ project: "orrery", stack: "x" }, [types.talosCluster, types.vm], "wk");
    const resources = StoredResources.of([{ urn, type: types.vm, outputs: { nodeName: "b" } }]);
    const removed = [{ claim: { name: "wk", vmId: 100 }, ownership: own({}) }];
    const [{ text }] = await deletedDisks(new VmDeletions(apiWith(), []), removed, { resources }, false);
    assert.match(text, /it was moved to a/);
  });
});
