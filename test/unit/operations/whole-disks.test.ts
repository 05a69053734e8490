import assert from "node:assert/strict";
import { wantedVolumesIn } from "../../../src/operations/observed/storage/desired-volumes.ts";
import type { SeenDisk } from "../../../src/operations/observed/storage/disk-contents.ts";
import { otherDiskProblem, podVolumeProblem } from "../../../src/operations/observed/storage/volume-disks.ts";

function disk(serial: string, format: string): SeenDisk {
  const [dev_path, size] = [`/dev/sd${serial}`, 1e11];
  const flags = { hasTalos: false, isBootMedium: false, looksEmpty: false, arrays: [] };
  return {
    dev_path,
    size,
    serial,
    contents: [format],
    volumes: [{ disk: dev_path, format, label: "", size }],
    ...flags,
  };
}

function problem(to: string, format = "xfs", volumeType = "disk"): string | undefined {
  const volumes = (match: string) =>
    wantedVolumesIn([
      { kind: "UserVolumeConfig", name: "bulk", volumeType, provisioning: { diskSelector: { match } } },
    ]);
  return otherDiskProblem(volumes("disk.serial == 'b'"), [...volumes(to).values()], [disk("b", format), disk("c", "")]);
}

describe("another selector of a volume on a whole disk", () => {
  it("is refused if it leaves the disk with the data", () => {
    assert.match(
      problem("disk.serial == 'c'") ?? "",
      /^its volume bulk would leave its data on \/dev\/sdb .*; select that disk/,
    );
  });

  it("can follow the data to a disk that has lost its name, but not to an empty one", () => {
    const volumes = (match: string) =>
      wantedVolumesIn([
        { kind: "UserVolumeConfig", name: "bulk", volumeType: "disk", provisioning: { diskSelector: { match } } },
      ]);
    const [before, after] = [volumes("disk.dev_path == '/dev/sdb'"), [...volumes("disk.serial == 'c'").values()]];
    assert.equal(otherDiskProblem(before, after, [disk("b", "xfs"), disk("c", "xfs")]), undefined);
    assert.match(otherDiskProblem(before, after, [disk("b", "xfs"), disk("c", "")]) ?? "", /would leave its data/);
  });

  it("is accepted for the same disk, a disk that the volume could not use, and a partition", () => {
    assert.equal(problem("disk.dev_path == '/dev/sdb'"), undefined);
    assert.equal(problem("disk.serial == 'c'", "lvm2-pv"), undefined);
    assert.equal(problem("disk.serial == 'c'", "xfs", "partition"), undefined);
  });
});

describe("a new volume beside the disks of proxmox-csi", () => {
  const link = "/dev/disk/by-id/scsi-0QEMU_QEMU_HARDDISK_drive-scsi1";
  const own = { ...disk("b", ""), symlinks: [link] };
  const found = (match: string, format: string, more = {}) => {
    const provisioning = { diskSelector: { match }, minSize: "1GiB" };
    const volumes = [...wantedVolumesIn([{ kind: "UserVolumeConfig", name: "bulk", provisioning }]).values()];
    return podVolumeProblem(volumes, [own, { ...disk("c", format), wwid: "naa.5056432d49443032", ...more }]) ?? "";
  };

  it("is refused if it can take a pod's raw volume, also with a selector that Orrery cannot evaluate", () => {
    for (const match of ["!system_disk", "!system_disk || false"])
      assert.match(found(match, ""), /^its volume bulk can overwrite \/dev\/sdc .*attached for a pod/);
  });

  it("passes with the selector of the hint, a file system on the pod's volume, or another disk", () => {
    const hinted = /as in `(.*)`$/.exec(found("!system_disk", ""))?.[1] ?? assert.fail();
    const other = { wwid: "naa.5000c500a1b2c3d4" };
    assert.deepEqual(
      [found(hinted, ""), found("!system_disk", "ext4"), found("!system_disk", "", other)],
      ["", "", ""],
    );
  });
});
