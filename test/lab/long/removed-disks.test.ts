import assert from "node:assert/strict";
import { volumeIdOf } from "../../../src/lab/proxmox/volumes.ts";
import { withPulumi } from "../support/automation.ts";
import { runInLab } from "../support/lab-command.ts";
import { TestSite } from "../support/site.ts";

describe("the removal of a data disk", function () {
  this.timeout(900_000);
  const site = new TestSite();
  const volume = (name: string, disk: number) => ({
    name,
    diskMatch: `!system_disk && disk.size > ${disk}u * GiB`,
    minSizeGiB: 5,
  });
  const set = (wk: object, allowDataLoss: string[] = []) =>
    site.edit("luna", (config) => Object.assign(config, { workers: { wk: { count: 1, ...wk } }, allowDataLoss }));
  const printed = async (line: string): Promise<string> => {
    const { stdout, stderr } = await runInLab(site.folder, `${line} luna --only`.split(" "));
    return `${stdout}${stderr}`.replace(/\s+/g, " ");
  };
  /** Returns the volume and the size of each data disk and unused disk. */
  function disks(): Record<string, string> {
    const vm = site.world().parts.proxmox?.vms[102_021] ?? assert.fail();
    const own = Object.entries(vm.volumes).filter(([name]) => /^(scsi[1-9]|unused)/.test(name));
    return Object.fromEntries(own.map(([name, { sizeGiB }]) => [name, `${volumeIdOf(vm, name)} ${sizeGiB}`]));
  }
  const userVolumes = [volume("large", 25)];
  let before: Record<string, string>;
  after(() => site.remove());

  it("is refused without consent, and while Talos has a volume on the disk", async () => {
    site.edit("luna", (config) => Object.assign(config, { controlPlanes: { count: 1 }, addons: {} }));
    set({ dataDisksGiB: [10, 20, 30], userVolumes });
    await site.deploy("luna");
    before = disks();
    set({ dataDisksGiB: [20, 30], userVolumes });
    assert.match(await printed("up"), /cannot remove scsi1 of lunawk01 this way.*write `\[none, 20, 30\]`/);
    set({ dataDisksGiB: [10, 20] }, ["lunawk01/scsi3"]);
    assert.match(
      await printed("up"),
      /cannot remove scsi3 of lunawk01: Talos has u-large on it; .* edit machineconfig/,
    );
    const targeted = await withPulumi(site, "luna", (stack, options) =>
      stack.up({ ...options, target: ["**VmLegacy::lunawk01"] }),
    );
    assert.match(
      targeted.join("\n"),
      /lunawk01 was not changed: cannot remove scsi3 of lunawk01: Talos has u-large on it/,
    );
    set({ dataDisksGiB: ["none", 20, 30, 40], userVolumes }, ["lunawk01/scsi1"]);
    assert.match(await printed("up"), /would give the new disk scsi4 the volume of scsi3/);
    assert.deepEqual(disks(), before);
  });

  it("deletes its volume, and leaves the others and the running VM alone", async () => {
    const mark = site.world().records.length;
    set({ dataDisksGiB: ["none", 20, 30], userVolumes }, ["lunawk01/scsi1"]);
    assert.match(await printed("up"), /the disk scsi1 of lunawk01 \(10 GiB on \S+, empty\) is deleted with its data/);
    assert.deepEqual(disks(), { scsi2: before.scsi2, scsi3: before.scsi3 });
    assert.deepEqual([...site.recordsSince(mark, "vm.start"), ...site.recordsSince(mark, "node.reboot")], []);
    set({ dataDisksGiB: ["none", 20, 30], userVolumes });
    assert.deepEqual((await site.succeed("preview luna --only --refresh")).luna?.changes, []);
  });

  it("leaves an interface that a later disk can take", async () => {
    set({ dataDisksGiB: [15, 20, 30], userVolumes });
    await site.succeed("up luna --only");
    const { scsi1, ...others } = disks();
    assert.match(scsi1 ?? "", / 15$/);
    assert.deepEqual(others, { scsi2: before.scsi2, scsi3: before.scsi3 });
    assert.deepEqual((await site.succeed("preview luna --only")).luna?.changes, []);
  });
});
