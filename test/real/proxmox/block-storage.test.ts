/**
 * Disks on a block storage (LVM, ZFS or Ceph RBD), and their moves to a directory or NFS and back. The token needs both
 * kinds of storage on the first host; otherwise, the tests are skipped. The VMs need not boot anything. Twelve of them
 * have 24 GiB of memory together.
 */
import assert from "node:assert/strict";
import { changesOf } from "../../lab/support/import.ts";
import type { Open } from "./support/client.ts";
import { siteOfSuite, target } from "./support/suite.ts";

const { api, admin = api, hosts, firstVmId, lastVmId } = target;
const [host] = hosts;
const storages: Open[] = await api.get(`/nodes/${host}/storage?enabled=1&content=images`);
const block = storages.find(({ type }) => ["lvm", "lvmthin", "zfspool", "rbd"].includes(type));
const files = storages.find(({ type }) => ["dir", "nfs"].includes(type));

(block && files ? describe : describe.skip)("VMs on a block storage", () => {
  const site = siteOfSuite();
  const worker = 21;
  const editWorkers = (settings: object) => site.edit("luna", ({ workers }) => Object.assign(workers.wk, settings));
  const up = () => site.succeed("up luna --only");
  const volumesOn = async ({ storage }: Open): Promise<Open[]> =>
    (await admin.get(`/nodes/${host}/storage/${storage}/content`)).filter(
      ({ vmid }: Open) => vmid >= firstVmId && vmid <= lastVmId,
    );
  const volumeIn = (drive?: string) => drive?.split(",")[0];
  const drainsOf = async (work: () => Promise<unknown>) => {
    const { records } = site.environment.world.state;
    const mark = records.length;
    await work();
    return records.slice(mark).flatMap(({ kind, subject }) => (kind === "node.drain" ? subject : []));
  };
  const assertSettled = async () => {
    const { status } = await site.vm(worker);
    for (const line of ["up luna --only --refresh", "preview luna --only --refresh"]) {
      assert.deepEqual(changesOf(await site.succeed(line)), [], line);
    }
    assert.equal((await site.vm(worker)).status.pid, status.pid);
  };

  /** Follows "Move nodes to another storage" in the manual. */
  const moveTo = async ({ storage }: Open, format: string) => {
    const { path } = await site.vm(worker);
    for (const disk of ["scsi0", "scsi1"]) {
      await admin.change("POST", `${path}/move_disk`, { disk, storage, format, delete: 1 });
    }
    editWorkers({ storage });
    assert.deepEqual(await drainsOf(() => site.succeed("up luna --only --refresh")), ["lunawk01"]);
    const { config, status, pending } = await site.vm(worker);
    const places = ["scsi0", "scsi1", "efidisk0", "ide2"].map((drive) => config[drive]?.split(":")[0]);
    assert.deepEqual([status.status, pending, places], ["running", [], Array(4).fill(storage)]);
    await assertSettled();
  };

  before(async () => {
    site.edit("shared", ({ proxmox }) => {
      for (const { storage, shared } of [block, files]) {
        const content = [...new Set([...(proxmox.storages[storage]?.content ?? []), "images"])];
        proxmox.storages[storage] = { shared: shared === 1, content };
      }
      Object.assign(proxmox, { hosts: { [host]: {} }, diskStorage: block.storage });
    });
    site.edit("luna", ({ workers }) =>
      Object.assign(workers, { wk: { count: 1, cores: 1, memoryMiB: 2048, diskGiB: 10 } }),
    );
    await site.succeed("up shared");
  });

  it("are created, twelve in one `up`", async () => {
    editWorkers({ count: 11 });
    await up();
    const vms: Open[] = await api.get(`/nodes/${host}/qemu`);
    const own = vms.filter(({ vmid }) => vmid >= firstVmId && vmid <= lastVmId);
    assert.deepEqual(
      own.map(({ status }) => status),
      Array(12).fill("running"),
    );
    // A system disk, an EFI disk and a cloud-init drive for each.
    assert.equal((await volumesOn(block)).length, 36);
  });

  it("are deleted with all their volumes", async () => {
    editWorkers({ count: 1 });
    await up();
    assert.deepEqual((await volumesOn(block)).map(({ vmid }) => vmid - firstVmId).sort(), [11, 11, 11, 21, 21, 21]);
    await assertSettled();
  });

  it("get larger and further disks without a restart", async () => {
    const before = await site.vm(worker);
    editWorkers({ diskGiB: 11, dataDisksGiB: [1] });
    await up();
    const { config, status, pending } = await site.vm(worker);
    const volumes = await volumesOn(block);
    const sizes = [config.scsi0, config.scsi1].map(
      (disk) => volumes.find(({ volid }) => volid === volumeIn(disk)).size,
    );
    assert.deepEqual([sizes, status.pid, pending], [[11 * 2 ** 30, 2 ** 30], before.status.pid, []]);
  });

  it("get a tag without a drain, and other cores with one", async () => {
    const { status } = await site.vm(worker);
    editWorkers({ tags: ["block"] });
    assert.deepEqual([await drainsOf(up), (await site.vm(worker)).status.pid], [[], status.pid]);
    editWorkers({ cores: 2 });
    assert.deepEqual([await drainsOf(up), (await site.vm(worker)).status.cpus], [["lunawk01"], 2]);
  });

  it("move to a file storage, in the format that the dialog proposes", () => moveTo(files, "qcow2"));

  it("move back, and leave nothing on the file storage", async () => {
    await moveTo(block, "raw");
    assert.deepEqual(await volumesOn(files), []);
  });

  it("are not replaced while they have a snapshot", async () => {
    const { path } = await site.vm(worker);
    await admin.change("POST", `${path}/snapshot`, { snapname: "by-hand" });
    try {
      const replace = async () => assert.match(await site.fail("replace luna lunawk01 --yes"), /by-hand/);
      assert.deepEqual(await drainsOf(replace), []);
    } finally {
      await admin.change("DELETE", `${path}/snapshot/by-hand`);
    }
  });

  it("get an empty system disk and keep their data disk when the node is replaced", async () => {
    const { config: before } = await site.vm(worker);
    await site.succeed("replace luna lunawk01 --yes");
    const { config, status } = await site.vm(worker);
    assert.deepEqual([status.status, volumeIn(config.scsi1)], ["running", volumeIn(before.scsi1)]);
    assert.ok((await volumesOn(block)).every(({ volid }) => volid !== volumeIn(before.scsi0)));
    await assertSettled();
  });

  it("keep a disk that was attached by hand", async () => {
    const { path } = await site.vm(worker);
    await admin.change("POST", `${path}/config`, { scsi5: `${block.storage}:1` });
    const { scsi5 } = (await site.vm(worker)).config;
    editWorkers({ diskGiB: 12 });
    try {
      assert.match(await site.fail("up luna --only"), /scsi5/);
      assert.equal((await site.vm(worker)).config.scsi5, scsi5);
    } finally {
      editWorkers({ diskGiB: 11 });
      await admin.change("PUT", `${path}/unlink`, { idlist: "scsi5", force: 1 });
    }
  });

  it("are created on a file storage, and move to the block storage", async () => {
    editWorkers({ count: 0 });
    await up();
    editWorkers({ count: 1, storage: files.storage });
    await up();
    assert.match((await site.vm(worker)).config.ide2, /\.qcow2/);
    await moveTo(block, "raw");
  });
});
