import assert from "node:assert/strict";
import { leftDiskWarnings } from "../../../../../src/program/guards/storage/removed-disk-use.ts";

describe("the disks that a removal can have left", () => {
  function warnings(vm: object, allowDataLoss = ["lunawk01/scsi1"]): Promise<string[]> {
    const api = { call: async () => ({ scsi0: "tank:vm-1-disk-0,size=64G", ...vm }) };
    const plan = { facts: { nodes: [{ name: "lunawk01" }] }, config: { allowDataLoss } };
    const node = { vmId: 1, live: { host: "pve01" }, disks: [{ interface: "scsi0" }] };
    return leftDiskWarnings(api as never, plan as never, { nodes: new Map([["lunawk01", node]]) } as never);
  }

  it("include an unused disk, while allowDataLoss names the node", async () => {
    const vm = { unused0: "tank:vm-1-disk-1" };
    assert.match(String(await warnings(vm)), /unused0 \(tank:vm-1-disk-1\).*qm disk unlink 1 --idlist unused0/);
    assert.deepEqual(await warnings(vm, []), []);
  });

  it("are not called removed, because the user can have attached another disk there", async () => {
    const [warning = ""] = await warnings({ scsi1: "tank:vm-1-disk-3,size=8G" });
    assert.match(warning, /if it is the removed disk, delete it .*; otherwise, remove the node's entries/);
  });

  it("do not include the volume of a pod", async () => {
    assert.deepEqual(await warnings({ scsi1: "tank:vm-9999-pvc-0a1b2c3d-0000-4000-8000-000000000000,size=8G" }), []);
  });
});
