import assert from "node:assert/strict";
import { StorageQueue } from "../../../../src/operations/nodes/vms/storage-queue.ts";
import { ProxmoxApi } from "../../../../src/proxmox/api.ts";
import { newDataCenter, site, tokens, vmArgs } from "./data-center.ts";

describe("the storages of the lab", () => {
  const twelve = Array.from({ length: 12 }, (_, index) =>
    vmArgs(102_011 + index, { cdrom: undefined, started: false }),
  );
  const newQueue = () => new StorageQueue(new ProxmoxApi({ insecure: false }, {}), site.storages);

  it("fail twelve creations at the same time, but not those that wait in the queue", async () => {
    const [crowded, orderly, queue] = [newDataCenter(), newDataCenter(), newQueue()];
    await assert.rejects(
      Promise.all(twelve.map((vm) => crowded.create(tokens.vm, vm))),
      /can't lock file .* got timeout/,
    );
    const creations = twelve.map(async (vm) => {
      await queue.enter(vm.name, vm);
      await orderly.create(tokens.vm, vm).finally(() => queue.leave(vm.name));
    });
    await Promise.all(creations);
  });

  it("have a queue on each host if they are local, in which a turn also ends without a hook", async () => {
    const [queue, order] = [newQueue(), [] as string[]];
    const enter = (name: string, nodeName: string) =>
      queue.enter(name, { nodeName, efiDisk: { datastoreId: "local" } }, async () => true).then(() => order.push(name));
    await Promise.all([enter("a", "pve01"), enter("b", "pve01"), enter("c", "pve02")]);
    assert.deepEqual(order, ["a", "c", "b"]);
  });

  it("refuse the stored format of a moved cloud-init drive, and report none for a block volume", async () => {
    const dataCenter = newDataCenter();
    const { state } = dataCenter.vms.dataCenter;
    state.storages.lvm = { shared: false, content: ["images"], sizeGiB: 100 };
    const on = (initialization: object) =>
      vmArgs(102_011, { cdrom: undefined, rebootAfterUpdate: true, initialization });
    const created = await dataCenter.create(tokens.vm, on({ datastoreId: "local" }));
    await assert.rejects(
      dataCenter.update(tokens.vm, created, on({ datastoreId: "lvm" })),
      /unsupported format 'qcow2'/,
    );
    assert.equal(state.vms[102_011]?.status, "stopped");
    const raw = on({ datastoreId: "lvm", fileFormat: "raw" });
    const moved = await dataCenter.update(tokens.vm, created, raw);
    assert.deepEqual((await dataCenter.diff(tokens.vm, moved, raw, ["disks[0].speed"])).changed, ["initialization"]);
  });
});
