import assert from "node:assert/strict";
import { erasureOf, erasureOn, outlivesVm } from "../../../../src/operations/observed/storage/erased-claims.ts";

describe("the disks of a machine that is installed again", () => {
  const disk = (contents, more = {}) => ({ transport: "sata", contents, ...more });
  for (const [name, disks, keepsDisks] of [
    ["only empty disks", [disk([]), disk([])], false],
    ["Talos after a reset", [disk(["EFI", "BIOS", "BOOT", "META", "STATE"])], false],
    ["a boot stick", [disk([]), disk(["TALOS"], { isBootMedium: true })], false],
    ["a loop device", [disk([]), disk(["squashfs"], { transport: undefined })], false],
    ["a data disk", [disk([]), disk(["LVM"])], true],
    ["a user volume on the system disk", [disk(["META", "u-bulk"])], true],
    ["an unread disk", [disk([]), disk(undefined)], true],
    ["its /var on another disk", [disk([]), disk(["EPHEMERAL"])], undefined],
  ] as const) {
    it(`are judged with ${name}`, () => assert.equal(erasureOn(disks, "")?.keepsDisks, keepsDisks));
  }

  it("hold its user volumes, but not its external ones", () => {
    const configuration = "kind: UserVolumeConfig\nname: data\n---\nkind: ExternalVolumeConfig\nname: nas\n";
    assert.deepEqual(erasureOf(false, configuration).shares, ["/var/mnt/nas"]);
  });

  it("can outlive a VM if any of its devices is from the host", () => {
    assert.deepEqual([outlivesVm({}), outlivesVm({}, ["serial device=socket", "usb host=1"])], [false, true]);
  });
});
