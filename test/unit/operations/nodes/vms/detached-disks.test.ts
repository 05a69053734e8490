import assert from "node:assert/strict";
import { detachedVolumes } from "../../../../../operations/nodes/vms/detached-disks.ts";

describe("the volumes of disks that leave a VM", () => {
  const vm = (...numbers: number[]) => ({
    disks: numbers.map((number) => ({
      interface: `scsi${number}`,
      datastoreId: "tank",
      pathInDatastore: `vm-1-disk-${number}`,
    })),
  });
  const deleted = (value: object, named: string): string[] => {
    const ownDisks = [1, 2].map((n) => ({
      interface: `scsi${n}`,
      storage: "tank",
      sizeGiB: 8,
      volume: `tank:vm-1-disk-${n}`,
    }));
    const update = {
      ownDisks,
      stack: "x",
      old: vm(0, 1, 2),
      next: vm(0),
      config: { isKnown: true, value },
      isImported: false,
    };
    return detachedVolumes(update as never, (disk) => disk === named);
  };

  it("are only deleted if the user has named them", () => {
    const value = { scsi1: "tank:vm-1-disk-1,size=8G", scsi2: "tank:vm-1-disk-2,size=8G" };
    assert.deepEqual(deleted(value, "scsi2"), ["tank:vm-1-disk-2"]);
  });

  it("do not include a volume that has taken the interface after an interrupted removal", () => {
    for (const volume of ["tank:vm-1-disk-3", "tank:vm-9999-pvc-1"])
      assert.deepEqual(deleted({ scsi1: `${volume},size=8G`, unused0: "tank:vm-1-disk-1" }, "scsi1"), []);
  });
});
