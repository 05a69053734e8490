import assert from "node:assert/strict";
import { volumeIdOf } from "../../../src/lab/proxmox/volumes.ts";
import { asAdministrator } from "../support/other-guests.ts";
import { TestSite } from "../support/site.ts";

const worker = 102_021;

describe("after an administrator's work in Proxmox VE, a node", () => {
  let site: TestSite;
  const vm = () => site.world().parts.proxmox.vms[worker];
  const disk = (key: string) =>
    `${vm().volumes[key].storage} ${vm().volumes[key].sizeGiB} ${vm().volumes[key].content}`;
  const setPool = (settings: object) => site.edit("luna", ({ workers }) => Object.assign(workers.wk, settings));
  const byHand = (work) => asAdministrator(site, work);
  const up = (flags = "") => site.succeed(`up luna --only${flags}`);
  const plainUp = (refresh = false) =>
    site.withEngine("luna", async (stack, options) => void (await stack.up({ ...options, refresh })));
  const failureOf = async (line: string) =>
    (await site.run(line)).stacks
      .at(-1)
      .failure?.causes.map(({ message }) => message)
      .join("\n");
  const otherHost = () => Object.keys(site.world().parts.proxmox.hosts).find((host) => host !== vm().host);
  const migrateAndBack = async () => {
    const [home, other] = [vm().host, otherHost()];
    await byHand(async (admin) => {
      await admin.migrate(worker, other);
      await admin.migrate(worker, home);
    });
  };

  beforeEach(async () => {
    site = new TestSite();
    site.edit("shared", ({ proxmox }) => {
      proxmox.storages["local-lvm"] = { content: ["images"] };
      proxmox.storages["local-zfs"] = { content: ["images"] };
    });
    const workers = { wk: { count: 1, storage: "local-lvm", dataDisksGiB: [100, 100] } };
    site.edit("luna", (config) => Object.assign(config, { addons: {}, controlPlanes: { count: 1 }, workers }));
    await site.deploy("luna");
    await byHand((admin) => {
      for (const key of ["scsi1", "scsi2"]) admin.write(worker, key, key);
    });
  });
  afterEach(() => site.remove());

  it("keeps data disks that a migration has renumbered", async () => {
    await byHand((admin) => {
      for (const key of ["scsi0", "scsi1", "scsi2"]) admin.move(worker, key, "local-zfs", { deleteSource: true });
    });
    setPool({ storage: "local-zfs" });
    await up(" --refresh");
    const former = volumeIdOf(vm(), "scsi2");
    await migrateAndBack();
    assert.equal(volumeIdOf(vm(), "scsi1"), former);
    setPool({ dataDisksGiB: [150, 150] });
    await up(" --refresh");
    assert.deepEqual([disk("scsi1"), disk("scsi2")], ["local-zfs 150 scsi1", "local-zfs 150 scsi2"]);
    await site.succeed("destroy luna --yes");
    assert.equal(vm(), undefined);
  });

  it("does not take a user's disk for its system disk, whose name that has got", async () => {
    setPool({ dataDisksGiB: [] });
    site.edit("luna", (config) => Object.assign(config, { allowDataLoss: ["lunawk01/scsi1", "lunawk01/scsi2"] }));
    await up();
    await site.replace("luna", "lunawk01");
    const former = volumeIdOf(vm(), "scsi0");
    await byHand((admin) => admin.attach(worker, "scsi5", 500));
    await migrateAndBack();
    assert.equal(volumeIdOf(vm(), "scsi5"), former);
    setPool({ count: 0 });
    assert.match(await failureOf("up luna --only"), /would delete scsi5 .*attached by hand/);
    assert.equal(vm().volumes.scsi5.sizeGiB, 500);
  });

  it("grows a moved disk instead of returning to its source, and is deleted with the sources", async () => {
    await byHand((admin) => {
      for (const key of ["efidisk0", "scsi0", "scsi1", "scsi2"]) admin.move(worker, key, "local-zfs");
      admin.write(worker, "scsi1", "newer");
    });
    setPool({ storage: "local-zfs", dataDisksGiB: [300, 100] });
    await up(" --refresh");
    assert.equal(disk("scsi1"), "local-zfs 300 newer");
    setPool({ count: 0 });
    await up();
    assert.equal(vm(), undefined);
  });

  it("keeps a disk that was enlarged or moved while the stack file does not follow, and grows it later", async () => {
    await byHand((admin) => {
      admin.resize(worker, "scsi1", 150);
      admin.move(worker, "scsi2", "local-zfs", { deleteSource: true });
    });
    setPool({ tags: ["new"] });
    await plainUp();
    const [{ warnings }] = (await site.run("up luna --only --refresh")).stacks;
    assert.match(warnings.join(), /scsi1 of lunawk01 .* keeps its 150 GiB.*scsi2 of lunawk01 .* on local-zfs/);
    setPool({ dataDisksGiB: [99, 100] });
    assert.match(await failureOf("up luna --only"), /cannot shrink the disk scsi1/);
    setPool({ dataDisksGiB: [200, 100] });
    await up();
    assert.deepEqual([disk("scsi1"), disk("scsi2")], ["local-lvm 200 scsi1", "local-zfs 100 scsi2"]);
  });

  it("keeps running, with all its volumes on the storage to which they were moved", async () => {
    await byHand((admin) => {
      for (const key of ["efidisk0", "scsi0"]) admin.move(worker, key, "local-zfs", { deleteSource: true });
    });
    const mark = site.mark();
    const [{ result, changes }] = (await site.run("up luna --only --refresh")).stacks;
    assert.notEqual(result, "failed");
    assert.deepEqual(
      [
        vm().volumes.efidisk0.storage,
        site.recordsSince(mark, "node.drain"),
        changes.filter(({ urn }) => /VmLegacy/.test(urn)),
      ],
      ["local-zfs", [], []],
    );
  });

  it("stays in its cluster until a refresh has found its migrated VM", async () => {
    const other = otherHost();
    await byHand((admin) => admin.migrate(worker, other));
    const mark = site.mark();
    const hint = /cannot delete the VM of lunawk01, because it was moved to .*refresh -s luna/;
    assert.match(await failureOf("destroy luna --yes"), hint);
    setPool({ count: 0 });
    assert.match(await failureOf("up luna --only"), hint);
    assert.deepEqual([...site.recordsSince(mark, "node.drain"), ...site.recordsSince(mark, "vm.delete")], []);
    await up(" --refresh");
    assert.equal(vm(), undefined);
  });

  it("keeps its UUID and a device that was added by hand through refreshes and updates", async () => {
    const { uuid } = vm().identity;
    await byHand((admin) => {
      admin.setSmbios(worker, { serial: "rack-4" });
      admin.addUsb(worker, "0951:1666");
    });
    const mark = site.mark();
    setPool({ tags: ["new"] });
    await plainUp();
    await plainUp(true);
    assert.deepEqual(site.recordsSince(mark, "node.drain"), []);
    setPool({ memoryMiB: 6144 });
    await up(" --refresh");
    const { identity, config } = vm();
    assert.deepEqual(
      [identity.uuid, config.smbios.serial, config.usbs.length, config.memory.dedicated],
      [uuid, "rack-4", 1, 6144],
    );
  });

  it("leaves a volume that has its ID, but is not among its disks", async () => {
    const volume = await byHand((admin) => {
      admin.attach(worker, "scsi5", 500);
      return admin.unreference(worker, "scsi5");
    });
    setPool({ count: 0 });
    await up();
    const { vms, volumes } = site.world().parts.proxmox;
    assert.deepEqual([vms[worker], Object.keys(volumes).some((key) => key.endsWith(volume))], [undefined, true]);
  });
});
