import assert from "node:assert/strict";
import type { ResourceState } from "../../../../src/lab/protocol/provider.ts";
import { Administration } from "../../../../src/lab/proxmox/administration.ts";
import { printOptions } from "../../../../src/lab/proxmox/disk-options.ts";
import { identitySettings } from "../../../../src/lab/proxmox/vm-identity.ts";
import { volumeIdOf } from "../../../../src/lab/proxmox/volumes.ts";
import { newDataCenter, type TestDataCenter, talosIso, tokens, vmArgs } from "./data-center.ts";

const id = 102_021;
const ignoreSpeeds = ["disks[0].speed", "disks[1].speed"];

describe("an administrator's work on a VM of the lab", () => {
  let dataCenter: TestDataCenter;
  let admin: Administration;
  let state: Required<ResourceState>;

  const args = ({ data = {}, ...changes } = {}) =>
    vmArgs(id, {
      efiDisk: { datastoreId: "local-zfs", type: "4m" },
      disks: [
        { interface: "scsi0", datastoreId: "local-zfs", size: 10 },
        { interface: "scsi1", datastoreId: "local-zfs", size: 20, serial: "data", ...data },
      ],
      ...changes,
    });
  const update = async (changes = {}, ignore = []) => {
    state = await dataCenter.update(tokens.vm, state, args(changes), [...ignoreSpeeds, ...ignore]);
  };
  const refresh = async () => {
    state = await dataCenter.refresh(tokens.vm, state);
  };
  const changed = async (ignore = []) =>
    (await dataCenter.diff(tokens.vm, state, args(), [...ignoreSpeeds, ...ignore])).changed;
  const vm = () => admin.vm(id);
  /** Returns `<key> <storage>:<number> <content>` for each volume except the cloud-init drive. */
  const volumes = () =>
    Object.entries(vm().volumes)
      .filter(([key]) => key !== "ide2")
      .map(([key, { content = "" }]) => `${key} ${volumeIdOf(vm(), key).replace(/vm-\d+-disk-/, "")} ${content}`.trim())
      .sort();
  const serial = () => vm().config.disks.find((disk) => disk.interface === "scsi1").serial;
  const smbios1 = () => identitySettings(vm()).smbios1;

  beforeEach(async () => {
    dataCenter = newDataCenter();
    admin = new Administration(dataCenter.vms);
    for (const name of ["local-zfs", "local-lvm"]) {
      admin.state.storages[name] = { shared: false, content: ["images"], sizeGiB: 1000 };
    }
    await dataCenter.create(tokens.download, talosIso);
    state = await dataCenter.create(tokens.vm, args());
    admin.write(id, "scsi0", "system");
    admin.write(id, "scsi1", "old");
  });

  it("starts with volumes that are numbered in the order of their keys", () => {
    assert.deepEqual(volumes(), ["efidisk0 local-zfs:0", "scsi0 local-zfs:1 system", "scsi1 local-zfs:2 old"]);
  });

  it("leaves a stale source after a move, whose name a live migration does not take", async () => {
    admin.move(id, "scsi1", "local-lvm");
    admin.move(id, "scsi0", "local-lvm", { deleteSource: true });
    admin.write(id, "scsi1", "new");
    const others = ["efidisk0 local-zfs:0", "unused0 local-zfs:2 old"];
    assert.deepEqual(volumes(), [...others, "scsi0 local-lvm:1 system", "scsi1 local-lvm:0 new"].sort());
    await admin.migrate(id, "pve02");
    assert.deepEqual(volumes(), [...others, "scsi0 local-lvm:0 system", "scsi1 local-lvm:1 new"].sort());
    assert.equal(serial(), "data");
  });

  it("keeps the names in the migration of a stopped VM, unless the target has such a volume", async () => {
    admin.state.volumes = { [`pve02/local-zfs:vm-${id}-disk-1`]: { sizeGiB: 1 } };
    await dataCenter.vms.stop(id);
    await admin.migrate(id, "pve02");
    assert.deepEqual(volumes(), ["efidisk0 local-zfs:0", "scsi0 local-zfs:3 system", "scsi1 local-zfs:2 old"]);
  });

  it("frees the name of a system disk that is exchanged for an empty one", async () => {
    await dataCenter.vms.setDisk(id, new URLSearchParams({ scsi0: "local-zfs:10,format=raw" }));
    await dataCenter.vms.setDisk(id, new URLSearchParams({ delete: "unused0" }));
    admin.attach(id, "scsi5", 5);
    assert.deepEqual(volumes().slice(1), ["scsi0 local-zfs:3", "scsi1 local-zfs:2 old", "scsi5 local-zfs:1"]);
  });

  it("allocates the disks of a backup again, and lists all other volumes as unused", async () => {
    admin.move(id, "scsi1", "local-lvm");
    const backup = admin.backup(id);
    admin.write(id, "scsi1", "new");
    admin.attach(id, "scsi2", 5, "local-lvm");
    admin.snapshot(id, "before");
    await admin.restoreInPlace(id, backup);
    assert.deepEqual(volumes().slice(2), ["scsi1 local-lvm:0 old", "unused0 local-lvm:1", "unused1 local-zfs:2 old"]);
    assert.deepEqual([serial(), vm().snapshots, vm().status], ["data", undefined, "running"]);
  });

  it("returns to the volumes and sizes of a snapshot, which keeps them from being deleted", async () => {
    admin.snapshot(id, "before");
    admin.resize(id, "scsi1", 30);
    assert.throws(() => admin.move(id, "scsi1", "local-lvm", { deleteSource: true }), /disk with snapshots/);
    admin.move(id, "scsi1", "local-lvm");
    admin.write(id, "scsi1", "new");
    assert.throws(() => admin.remove(id, "unused0"), /still in use/);
    await admin.rollback(id, "before");
    assert.deepEqual(volumes().slice(2), ["scsi1 local-zfs:2 old", "unused0 local-lvm:0 new"]);
    assert.equal(vm().volumes.scsi1.sizeGiB, 20);
    admin.remove(id, "unused0");
  });

  it("loses the serial number of a detached disk, which an update only sends along with a change of disks", async () => {
    admin.detach(id, "scsi1");
    admin.reattach(id, "unused0", "scsi1");
    await update({ description: "edited" });
    assert.deepEqual(
      [serial(), state.outputs.disks[1].serial, await changed()],
      [undefined, undefined, ["description", "disks"]],
    );
    assert.deepEqual(await changed(["disks[1].serial"]), ["description"]);
    await update();
    assert.equal(serial(), "data");
  });

  it("keeps the options that the provider has written until a disk is detached", async () => {
    const options = () => printOptions(vm().config.disks[1]).join();
    const written = "aio=io_uring,backup=1,cache=none,discard=ignore,iothread=0,replicate=1,serial=data,ssd=0";
    admin.move(id, "scsi1", "local-lvm");
    admin.resize(id, "scsi1", 30);
    await admin.migrate(id, "pve02");
    await admin.restoreInPlace(id);
    assert.equal(options(), written);
    admin.detach(id, "scsi1");
    admin.reattach(id, "unused1", "scsi1");
    assert.equal(options(), "");
    await dataCenter.vms.setDisk(id, new URLSearchParams({ scsi1: `${volumeIdOf(vm(), "scsi1")},${written}` }));
    assert.deepEqual([options(), volumes()[2]], [written, "scsi1 local-lvm:0 old"]);
  });

  it("lets the provider put the stored serial number on another disk", async () => {
    admin.detach(id, "scsi1");
    admin.attach(id, "scsi1", 20);
    await update({ data: { size: 25, serial: undefined }, rebootAfterUpdate: true }, ["disks[1].serial"]);
    assert.deepEqual([serial(), vm().volumes.scsi1.sizeGiB], ["data", 25]);
  });

  it("is unknown to the provider's moves and resizes until it has read the VM", async () => {
    admin.resize(id, "scsi1", 30);
    admin.move(id, "scsi1", "local-lvm");
    await assert.rejects(update({ data: { size: 25 } }), /shrinking disks is not supported/);
    await assert.rejects(
      update({ data: { datastoreId: "local-lvm" }, rebootAfterUpdate: true }),
      /to the same storage/,
    );
    await update({ description: "edited" });
    await assert.rejects(update({ data: { datastoreId: "local-lvm" } }), /Cannot shrink/);
    await update({ data: { datastoreId: "local-lvm", size: 40 } });
    assert.deepEqual([vm().volumes.scsi1.sizeGiB, volumes()[2]], [40, "scsi1 local-lvm:0 old"]);
  });

  for (const [when, read] of [
    ["a refresh", refresh],
    ["an update", () => update({ description: "edited" })],
  ] as const) {
    it(`makes the provider delete the UUID after ${when} has read an SMBIOS serial number`, async () => {
      const { uuid } = vm().identity;
      await read();
      assert.equal(state.outputs.smbios, undefined);
      admin.setSmbios(id, { serial: "rack-4" });
      await read();
      assert.equal(smbios1(), `uuid=${uuid},serial=cmFjay00,base64=1`);
      await update({}, ["smbios"]);
      assert.deepEqual([state.outputs.smbios.uuid, await changed()], [uuid, ["smbios"]]);
      await update();
      assert.deepEqual([smbios1(), dataCenter.hardware.get(`vm/${id}`).uuid], [undefined, uuid]);
      await dataCenter.vms.stop(id);
      await dataCenter.vms.start(id);
      assert.equal(dataCenter.hardware.get(`vm/${id}`).uuid, "00000000-0000-0000-0000-000000000000");
    });
  }

  it("gets a new UUID from a block without one, unless the state has it", async () => {
    const { uuid } = vm().identity;
    await update({ smbios: { serial: "a" } });
    const generated = vm().identity.uuid;
    await update({ smbios: { serial: "b" } });
    assert.notEqual(generated, uuid);
    assert.equal(smbios1(), `uuid=${generated},serial=Yg==,base64=1`);
  });

  for (const deleteUnreferencedDisksOnDestroy of [undefined, false]) {
    it(`leaves ${deleteUnreferencedDisksOnDestroy === false ? "an" : "no"} unreferenced volume behind, and always those of other IDs and hosts`, async () => {
      await update({ deleteUnreferencedDisksOnDestroy });
      const others = [`pve02/local-zfs:vm-${id}-disk-7`, "rbd-vm:vm-9999-pvc-1"];
      admin.state.volumes = Object.fromEntries(others.map((key) => [key, { sizeGiB: 1 }]));
      vm().plugged = { scsi2: others[1] };
      const volume = admin.unreference(id, "scsi1");
      await dataCenter.remove(tokens.vm, state);
      const kept = deleteUnreferencedDisksOnDestroy === false ? [`pve01/${volume}`] : [];
      assert.deepEqual(Object.keys(admin.state.volumes), [...others, ...kept]);
    });
  }

  it("binds it to its host with a USB device", async () => {
    admin.addUsb(id, "10c4:ea60");
    await assert.rejects(admin.migrate(id, "pve02"), /uses local devices: usb0/);
  });
});
