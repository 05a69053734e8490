import assert from "node:assert/strict";
import { describe, it } from "mocha";
import { diskOf } from "../../../../operations/guards/system-disk.ts";

describe("the disk of a local volume", () => {
  const userVolumes = [
    { name: "data", diskMatch: "!system_disk" },
    { name: "scratch", diskMatch: "system_disk" },
  ];
  const nodeWith = (disks: number) => ({ vm: { disks: Array(disks).fill({}) }, settings: { userVolumes } }) as never;

  for (const [path, disks, disk] of [
    ["/var/openebs/local/pvc-1", 2, "system"],
    ["/var/mnt/data/pvc-1", 2, "data"],
    ["/var/mnt/data", 2, "data"],
    ["/var/mnt/scratch/pvc-1", 2, "system"],
    ["/var/mnt/database/pvc-1", 2, "unknown"],
    ["/var/mnt/data/pvc-1", 1, "system"],
    [undefined, 1, "system"],
    [undefined, 2, "unknown"],
  ] as const) {
    it(`is ${disk} for ${path ?? "a driver's volume"} on a VM with ${disks} disks`, () => {
      assert.equal(diskOf({ claim: "shop/db", path }, nodeWith(disks)), disk);
    });
  }
});
