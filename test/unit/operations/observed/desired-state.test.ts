import assert from "node:assert/strict";
import { sizeChanges } from "../../../../src/operations/observed/desired-state.ts";
import { planCluster } from "../../../../src/program/plan/plan.ts";
import { testCluster, testShared } from "../../../support/site.ts";

describe("sizes that a stack file wants", () => {
  const { facts } = planCluster("luna", { shared: testShared(), clusters: { luna: testCluster({ id: 102 }, "luna") } });
  const [node = assert.fail()] = facts.nodes;
  const disk = (slot: string, sizeGiB: number) => ({ interface: slot, sizeGiB, storage: "local" });
  const [size, disks] = [{ cores: 4, sockets: 2, memoryMiB: 4096 }, [disk("scsi0", 40)]];
  const changesFor = (vm: object) =>
    sizeChanges(
      [{ name: node.name, addresses: [], isUnfinished: false, size, disks }],
      [{ ...node, vm: node.vm && { ...node.vm, ...size, disks, ...vm } }],
    );

  it("are compared with those in the state", () => {
    assert.deepEqual(changesFor({}), []);
    assert.deepEqual(changesFor({ cores: 8, disks: [disk("scsi0", 50), disk("scsi1", 10)] }), [
      "change the cores of lunacp01 from 4 to 8",
      "change disk scsi0 of lunacp01 from 40 GiB to 50 GiB",
      "add disk scsi1 to lunacp01",
    ]);
  });

  it("have the cores of one socket for an imported VM without `sockets`", () => {
    assert.deepEqual(changesFor({ isImported: true, cores: 2 }), []);
  });
});
