/** An administrator's ordinary work in Proxmox VE costs a node neither its disks, nor its UUID, nor its devices. */
import assert from "node:assert/strict";
import { changesOf } from "../../lab/support/import.ts";
import type { Open, Values } from "./support/client.ts";
import { OtherUser } from "./support/other-user.ts";
import { firstRelease, type RealSite } from "./support/site.ts";
import { describeWithAdmin, siteOfSuite, target } from "./support/suite.ts";
import { secondDiskStorage } from "./support/target.ts";

const { api, admin = api, hosts, diskStorage: first, firstVmId } = target;
const second = await secondDiskStorage(target);
const [controlPlane, worker] = [11, 21];

function editWorker(site: RealSite, settings: object): void {
  site.edit("luna", ({ workers }) => {
    workers.wk = { count: 1, cores: 1, memoryMiB: 2048, diskGiB: 10, ...workers.wk, ...settings };
  });
}

async function assertSettled(site: RealSite): Promise<void> {
  assert.deepEqual(changesOf(await site.succeed("preview luna --only --refresh")), []);
}

(second ? describeWithAdmin : describe.skip)("disks that were moved, enlarged and restored by hand", function () {
  this.bail(true);
  const storage = second?.name ?? "";
  const site = siteOfSuite();
  const user = new OtherUser(site);
  let stray: { host: string; volid: string } | undefined;
  const removeStray = async () => {
    if (stray) await admin.change("DELETE", `${contentOf(stray.host, storage)}/${encodeURIComponent(stray.volid)}`);
    stray = undefined;
  };
  after(removeStray);

  const contentOf = (host: string, name: string) => `/nodes/${host}/storage/${name}/content`;
  const change = async (suffix: number, method: "POST" | "PUT", part: string, values: Values) =>
    admin.change(method, `${(await site.vm(suffix)).path}/${part}`, values);
  /** Returns the volume and the size of each attached or unused disk. */
  async function disksOf(suffix: number): Promise<Record<string, [volume: string, size?: string]>> {
    const { config } = await site.vm(suffix);
    const keys = Object.keys(config).filter((key) => /^(efidisk|scsi|unused)\d/.test(key));
    return Object.fromEntries(
      keys.map((key) => [key, [config[key].split(",")[0], /size=(\w+)/.exec(config[key])?.[1]]]),
    );
  }
  const hasFiles = async () => (await disksOf(worker)).scsi0[0].endsWith(".raw");
  /** Returns the volumes that have the ID of a VM in their names, on all hosts. */
  async function volumesOf(suffix: number): Promise<string[]> {
    const lists = hosts.flatMap((host) => [first.name, storage].map((name) => contentOf(host, name)));
    const volumes: Open[] = await Promise.all(lists.map((list) => admin.get(`${list}?vmid=${firstVmId + suffix}`)));
    return [...new Set(volumes.flat().map(({ volid }): string => volid))];
  }
  /** Runs `up`, which must leave each volume on its interface, and only change the given sizes. */
  async function assertUpKeeps(line: string, sizes: Record<string, string> = {}): Promise<void> {
    const expected = await disksOf(worker);
    for (const [key, size] of Object.entries(sizes)) expected[key][1] = size;
    await site.succeed(line);
    assert.deepEqual(await disksOf(worker), expected);
  }

  before(async () => {
    site.edit("shared", ({ proxmox }) => {
      proxmox.storages[storage] ??= { shared: second?.shared, content: [] };
      proxmox.storages[storage].content.push("images");
    });
    // Only their interfaces tell two disks of one size apart.
    editWorker(site, { dataDisksGiB: [1, 1, 1] });
    await site.succeed("up luna", firstRelease);
  });

  it("stay where they are after moves with and without the source, and a resize", async () => {
    await change(worker, "POST", "move_disk", { disk: "scsi0", storage, delete: 1 });
    // The dialog preselects this format for a directory.
    await change(worker, "POST", "move_disk", {
      disk: "scsi1",
      storage,
      ...((await hasFiles()) && { format: "qcow2" }),
    });
    await change(worker, "PUT", "resize", { disk: "scsi2", size: "+1G" });
    await assertUpKeeps("up luna --refresh");
  });

  it("grow after a restore in place has renamed them", async () => {
    const before = await disksOf(worker);
    await user.restoreInPlace(firstVmId + worker);
    assert.notDeepEqual(await disksOf(worker), before);
    editWorker(site, { diskGiB: 11, dataDisksGiB: [2, 3, 1] });
    await assertUpKeeps("up luna --only --refresh", { scsi0: "11G", scsi1: "2G", scsi2: "3G" });
    await assertSettled(site);
  });

  it("grow after an edit in the web interface, which drops some options", async () => {
    const { scsi3 } = (await site.vm(worker)).config;
    const edited = scsi3.replace(/,(backup=1|iothread=0|replicate=1)/g, "").replace("ssd=1", "ssd=on");
    await user.whileStopped(firstVmId + worker, (path) => admin.change("PUT", `${path}/config`, { scsi3: edited }));
    await change(worker, "POST", "move_disk", { disk: "scsi3", storage, delete: 1 });
    editWorker(site, { dataDisksGiB: [2, 3, 2] });
    await assertUpKeeps("up luna --only --refresh", { scsi3: "2G" });
  });

  it("keep their node in the cluster if its VM has migrated since the last refresh", async function () {
    const { host } = await site.vm(worker);
    const other = hosts.find((each) => each !== host) ?? this.skip();
    await change(worker, "POST", "migrate", { target: other, online: 1, "with-local-disks": 1 });
    let kept: Open;
    site.edit("luna", (config) => {
      kept = config.workers;
      config.workers = {};
    });
    assert.match(await site.fail("up luna --only"), new RegExp(`was moved to ${other}; run .*refresh`));
    site.edit("luna", (config) => Object.assign(config, { workers: kept }));
    const [{ summary }] = (await site.run("status luna")).output.stacks;
    assert.deepEqual(
      summary.nodes.map(({ state }: Open) => state),
      ["ready", "ready"],
    );
  });

  it("are deleted when their node leaves, except for a volume that the VM does not refer to", async () => {
    await change(worker, "POST", "move_disk", { disk: "scsi2", storage, delete: 1 });
    await change(worker, "PUT", "resize", { disk: "scsi2", size: "+1G" });
    const [{ host }, vmid] = [await site.vm(worker), firstVmId + worker];
    const filename = `vm-${vmid}-disk-77${(await hasFiles()) ? ".raw" : ""}`;
    await admin.change("POST", contentOf(host, storage), { vmid, filename, size: "1G" });
    stray = { host, volid: (await volumesOf(worker)).find((volid) => volid.endsWith(filename)) ?? assert.fail() };
    site.edit("luna", (config) => Object.assign(config, { workers: {} }));
    // The provider deletes a VM of 1.8 with all volumes that have its ID.
    if (!/"deleteUnreferencedDisksOnDestroy": false/.test(await site.state("luna"))) {
      assert.match(await site.fail("up luna --only --refresh"), new RegExp(`pvesm free ${stray.volid}`));
      await removeStray();
    }
    await site.succeed("up luna --only --refresh");
    assert.deepEqual(await volumesOf(worker), stray ? [stray.volid] : []);
    await removeStray();
  });

  it("are deleted with their cluster, without a refresh", async () => {
    await change(controlPlane, "POST", "move_disk", { disk: "scsi0", storage });
    await change(controlPlane, "PUT", "resize", { disk: "scsi0", size: "+512M" });
    await user.restoreInPlace(firstVmId + controlPlane);
    await site.succeed("destroy luna --yes");
    assert.deepEqual([await site.guests(), await volumesOf(controlPlane)], [[], []]);
  });
});

describeWithAdmin("a VM with a serial number and devices that were added by hand", function () {
  this.bail(true);
  const site = siteOfSuite();
  const user = new OtherUser(site);
  let byHand: Values;
  async function assertKept(): Promise<void> {
    const { config, pending } = await site.vm(worker);
    const { smbios1, usb0, serial1 } = config;
    assert.deepEqual(
      [optionsOf(smbios1), usb0, serial1, pending],
      [optionsOf(byHand.smbios1), byHand.usb0, byHand.serial1, []],
    );
  }
  const optionsOf = (value: unknown) => String(value).split(",").sort();

  before(async () => {
    editWorker(site, {});
    await site.succeed("up luna", firstRelease);
    const { smbios1 } = (await site.vm(worker)).config;
    // Only root can pass a device of the host without a mapping.
    byHand = { smbios1: `${smbios1},base64=1,serial=${btoa("rack 4")}`, usb0: "spice", serial1: "socket" };
    await user.whileStopped(firstVmId + worker, (path) => admin.change("PUT", `${path}/config`, byHand));
  });

  // The provider reads the VM after each update, so the next one sees what a refresh would.
  it("keeps them and its UUID through two updates", async () => {
    for (const diskGiB of [11, 12]) {
      editWorker(site, { diskGiB });
      await site.succeed("up luna");
      await assertKept();
    }
  });

  it("keeps them through up --refresh, without a restart", async () => {
    const { status } = await site.vm(worker);
    await site.succeed("up luna --only --refresh");
    await assertKept();
    assert.equal((await site.vm(worker)).status.pid, status.pid);
  });

  it("keeps them through a restart with more memory", async () => {
    editWorker(site, { memoryMiB: 3072 });
    await site.succeed("up luna --only --refresh");
    assert.equal((await site.vm(worker)).status.maxmem, 3072 * 2 ** 20);
    await assertKept();
    await assertSettled(site);
  });

  it("is not restarted while the loss of its UUID is pending", async () => {
    const { path, status } = await site.vm(worker);
    await admin.change("PUT", `${path}/config`, { delete: "smbios1" });
    editWorker(site, { memoryMiB: 2560 });
    assert.match(await site.fail("up luna --only"), new RegExp(`qm set ${firstVmId + worker} --revert smbios1`));
    assert.equal((await site.vm(worker)).status.pid, status.pid);
    await admin.change("PUT", `${path}/config`, { revert: "smbios1" });
    await site.succeed("up luna --only");
    await assertKept();
  });
});
