import assert from "node:assert/strict";
import { diskFor, specOf } from "../../../../lab/talos/disks.ts";
import { type InstallDisk, selects } from "../../../../operations/nodes/install-disk.ts";

describe("installDisk", () => {
  const disk = {
    ...{ dev_path: "/dev/nvme0n1", symlinks: ["/dev/disk/by-id/a"], size: 500e9, transport: "nvme" },
    ...{ model: "Samsung (980)", serial: "S1", wwid: "eui.1", bus_path: "/pci0000:00/0000:01/nvme" },
  };
  const pairs: [same: InstallDisk, other: InstallDisk][] = [
    ["/dev/nvme0n1", "/dev/nvme1n1"],
    ["/dev/disk/by-id/a", "/dev/disk/by-id/b"],
    [{ model: "Samsung (*" }, { model: "Samsung" }],
    [
      { serial: "S1", type: "ssd" },
      { serial: "S1", type: "hdd" },
    ],
    [{ wwid: "eui.1" }, { wwid: "eu..1" }],
    [{ busPath: "/pci*" }, { busPath: "/usb*" }],
    [{ size: ">= 500GB" }, { size: "> 500GB" }],
    [{ size: "<500GiB" }, { size: "< 100G" }],
    [{ size: "0.5TB" }, { size: "== 2TB" }],
  ];

  for (const [same, other] of pairs) {
    it(`tells ${JSON.stringify(same)} from ${JSON.stringify(other)}`, () => {
      assert.deepEqual([selects(same, disk), selects(other, disk)], [true, false]);
      assert.ok(selects(other, specOf(diskFor(other))), "a machine of the lab has its disk");
    });
  }
});
