import assert from "node:assert/strict";
import { diskFor, specOf } from "../../../../src/lab/talos/disks.ts";
import type { InstallDisk } from "../../../../src/operations/clients/cluster-nodes.ts";
import { unfitProblem } from "../../../../src/operations/observed/hardware-requirements.ts";
import { selects } from "../../../../src/operations/observed/install-disk.ts";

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

  it("must not select a disk with data, in any form", async () => {
    const empty = { dev_path: "/dev/sda", size: 120e9, transport: "sata" };
    const drive = { dev_path: "/dev/loop0", size: 900e9, readonly: true };
    const volumes = [
      { disk: disk.dev_path, format: "ceph_bluestore", label: "" },
      { disk: empty.dev_path, format: "", label: "" },
    ];
    const talosctl = {
      disks: async () => [empty, drive, disk],
      volumes: async () => volumes,
      partitionedDisks: async () => [],
    } as never;
    const node = { name: "one", role: "worker", address: "10.0.0.21" } as const;
    const problemOf = async (installDisk: InstallDisk) =>
      (await unfitProblem({ ...node, installDisk }, node, talosctl)) ?? "";
    const byName = await problemOf("/dev/nvme0n1");
    assert.match(byName, /would erase \/dev\/nvme0n1 .*names can change.*installDisk: \{ serial: "S1" \}/s);
    assert.doesNotMatch(byName, /wipe/);
    for (const wanted of [...pairs.slice(1, 7).map(([same]) => same), { size: "> 100GB" }])
      assert.match(await problemOf(wanted), /would erase \/dev\/nvme0n1 .*wipe disk nvme0n1/);
    for (const wanted of ["/dev/sda", { size: "< 200GB" }]) assert.equal(await problemOf(wanted), "");
    assert.match(await problemOf({ serial: "none" }), /selects no writable disk/);
    volumes.pop();
    await assert.rejects(problemOf("/dev/sda"), /Talos has not read \/dev\/sda/);
  });

  for (const [same, other] of pairs) {
    it(`tells ${JSON.stringify(same)} from ${JSON.stringify(other)}`, () => {
      assert.deepEqual([selects(same, disk), selects(other, disk)], [true, false]);
      assert.ok(selects(other, specOf(diskFor(other))), "a machine of the lab has its disk");
    });
  }
});
