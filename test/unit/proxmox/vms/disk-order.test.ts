import assert from "node:assert/strict";
import { inStoredOrder, shiftProblem } from "../../../../src/proxmox/vms/disk-order.ts";

describe("the order of disks for the provider", () => {
  const order = (planned: number[], stored?: string[]): string =>
    inStoredOrder(
      planned.map((number) => ({ interface: `scsi${number}`, sizeGiB: 1, storage: "a" })),
      stored,
    )
      .map((disk) => disk.interface.slice(4))
      .join();
  const vm = (numbers: number[], limited?: number) => ({
    disks: numbers.map((number) => ({ interface: `scsi${number}`, speed: { read: number === limited ? 50 : 0 } })),
  });

  it("only gives a new disk a position without a volume", () => {
    assert.equal(order([0, 1, 2]), "0,1,2");
    assert.equal(order([0, 1, 2], ["scsi0", "scsi2"]), "0,2,1");
    assert.equal(order([0, 1, 2], ["scsi0", "scsi2", "scsi1"]), "0,2,1");
    assert.equal(order([0, 1, 2, 3], ["scsi0", "", "scsi3"]), "0,1,3,2");
  });

  it("is refused if a disk would get the volume or the limits of another one", () => {
    assert.equal(shiftProblem(vm([0, 1, 2]), vm([0, 2]), "refresh"), undefined);
    assert.equal(shiftProblem(vm([0, 1, 2], 2), vm([0, 1]), "refresh"), undefined);
    assert.match(shiftProblem(vm([0, 1, 2]), vm([0, 2, 3]), "refresh") ?? "", /new disk scsi3 the volume of scsi2/);
    assert.match(shiftProblem(vm([0, 1, 2], 1), vm([0, 2]), "refresh") ?? "", /scsi2 the speed limits of scsi1/);
  });
});
