import assert from "node:assert/strict";
import { diskHost } from "../../../../src/lab/proxmox/csi-volumes.ts";
import { ignoreSpeed, newDataCenter, type TestDataCenter, talosIso, tokens, vmArgs } from "./data-center.ts";

const shared = "rbd-vm:vm-9999-pvc-1";
const local = "local:9999/vm-9999-pvc-2.raw";

/** Source: bpg/terraform-provider-proxmox v0.111.1, proxmoxtf/resource/vm; proxmox/qemu-server, `destroy_vm`, QemuMigrate. */
describe("attached volumes of other VMs in the lab", () => {
  let dataCenter: TestDataCenter;

  beforeEach(async () => {
    dataCenter = newDataCenter();
    await dataCenter.create(tokens.download, talosIso);
    dataCenter.dataCenter.state.volumes = { [shared]: { sizeGiB: 5 }, [`pve01/${local}`]: { sizeGiB: 7 } };
  });

  const create = () => dataCenter.create(tokens.vm, vmArgs(102_011));
  const vm = () => dataCenter.dataCenter.state.vms[102_011];
  const disks = (...sizes: number[]) => ({
    disks: sizes.map((size, index) => ({
      interface: `scsi${index}`,
      datastoreId: "rbd-vm",
      size,
      fileFormat: "raw",
    })),
  });
  const kinds = () =>
    dataCenter.world.state.records
      .filter(({ kind }) => /^(csi|vm)\.(at|de|un|take)/.test(kind))
      .map(({ kind }) => kind);

  it("use the first free interface after the system disk", async () => {
    await create();
    const host = diskHost(dataCenter.dataCenter);
    assert.equal(host.plug("test11", shared), undefined);
    assert.equal(host.plug("test11", local), undefined);
    assert.deepEqual(vm()?.plugged, { scsi1: shared, scsi2: local });
    assert.equal(host.plug("test12", local), "no VM is called test12");
    host.unplug(shared);
    assert.deepEqual(vm()?.plugged, { scsi2: local });
  });

  it("are ignored by a refresh, but not by an import", async () => {
    const state = await create();
    diskHost(dataCenter.dataCenter).plug("test11", shared);
    const refreshed = await dataCenter.read(tokens.vm, state.id, state.inputs);
    assert.deepEqual(refreshed?.outputs, state.outputs);
    const diff = await dataCenter.diff(
      tokens.vm,
      { ...state, inputs: refreshed?.inputs ?? {} },
      vmArgs(102_011),
      ignoreSpeed,
    );
    assert.deepEqual(diff, { changed: [], replaces: [] });
    const imported = await dataCenter.read(tokens.vm, "pve01/102011");
    assert.ok(imported);
    assert.deepEqual(
      (imported.outputs.disks as { interface: string; size: number }[]).map((disk) => [disk.interface, disk.size]),
      [
        ["scsi0", 40],
        ["scsi1", 5],
      ],
    );
  });

  it("are kept while no disk of the VM changes", async () => {
    const state = await create();
    diskHost(dataCenter.dataCenter).plug("test11", shared);
    await dataCenter.update(tokens.vm, state, vmArgs(102_011, { tags: ["luna"], memory: { dedicated: 8192 } }));
    assert.deepEqual(vm()?.plugged, { scsi1: shared });
  });

  it("are detached from the running guest by a change of any disk", async () => {
    const state = await create();
    diskHost(dataCenter.dataCenter).plug("test11", shared);
    await dataCenter.update(tokens.vm, state, vmArgs(102_011, disks(60)));
    assert.deepEqual(vm()?.plugged, {});
    assert.deepEqual(kinds(), ["csi.attach", "vm.unplug"]);
    assert.deepEqual(dataCenter.dataCenter.state.volumes?.[shared], { sizeGiB: 5 });
  });

  it("are treated as a new disk of the VM with the same interface", async () => {
    const state = await create();
    diskHost(dataCenter.dataCenter).plug("test11", shared);
    await dataCenter.update(tokens.vm, state, vmArgs(102_011, disks(40, 10)));
    assert.deepEqual(vm()?.volumes.scsi1, { storage: "rbd-vm", sizeGiB: 5, number: 2, takenOver: shared });
    assert.deepEqual(kinds(), ["csi.attach", "vm.takeOver"]);
  });

  it("are kept when the VM is deleted", async () => {
    const state = await create();
    diskHost(dataCenter.dataCenter).plug("test11", shared);
    await dataCenter.remove(tokens.vm, state);
    assert.equal(vm(), undefined);
    assert.deepEqual(dataCenter.dataCenter.state.volumes?.[shared], { sizeGiB: 5 });
  });

  it("can only migrate with the VM if they are on shared storage", async () => {
    const state = await create();
    const host = diskHost(dataCenter.dataCenter);
    host.plug("test11", local);
    await assert.rejects(
      dataCenter.update(tokens.vm, state, vmArgs(102_011, { nodeName: "pve02" })),
      /: can't migrate local disk 'local:9999\/vm-9999-pvc-2\.raw': owned by other VM \(owner = VM 9999\)$/,
    );
    host.unplug(local);
    host.plug("test11", shared);
    await dataCenter.update(tokens.vm, state, vmArgs(102_011, { nodeName: "pve02" }));
    assert.equal(vm()?.host, "pve02");
    assert.deepEqual(vm()?.plugged, { scsi1: shared });
  });
});
