import assert from "node:assert/strict";
import { changesOf } from "../../lab/support/import.ts";
import { siteOfSuite, target } from "./support/suite.ts";

describe("VMs in mode vlan", () => {
  const site = siteOfSuite();
  const { id, hosts, bridge, pool } = target;
  const worker = 21;
  const assertSettled = async () =>
    assert.deepEqual(changesOf(await site.succeed("preview luna --only --refresh")), []);
  const changeWorker = async (settings: object) => {
    site.edit("luna", ({ workers }) => Object.assign(workers.wk, settings));
    await site.succeed("up luna --only");
    return site.vm(worker);
  };

  before(async () => {
    site.edit("luna", ({ workers }) =>
      Object.assign(workers, { wk: { count: 1, cores: 1, memoryMiB: 2048, diskGiB: 10 } }),
    );
    await site.succeed("up luna");
  });

  it("have an empty drive once their nodes have booted from the image that the hosts have downloaded", async () => {
    for (const suffix of [11, worker]) assert.equal((await site.vm(suffix)).config.ide0, "none,media=cdrom");
  });

  it("run in the pool and the VLAN, with their addresses", async () => {
    const vm = await site.vm(11);
    assert.deepEqual([vm.config.name, vm.status.status, vm.pool, vm.pending], ["lunacp01", "running", pool, []]);
    assert.match(vm.config.net0, new RegExp(`bridge=${bridge},.*tag=${id}\\b`));
    assert.match(vm.config.ipconfig0, new RegExp(`ip=10\\.${id}\\.0\\.11/24,ip6=fd00:${id}::11/64`));
    await assertSettled();
  });

  it("get larger and further disks without a restart", async () => {
    const before = await site.vm(worker);
    const { config, status, pending } = await changeWorker({ diskGiB: 11, dataDisksGiB: [1] });
    assert.match(`${config.scsi0} ${config.scsi1}`, /size=11G.* .*size=1G/);
    assert.deepEqual([status.pid, pending], [before.status.pid, []]);
  });

  it("restart with other cores and memory", async () => {
    const { status, pending } = await changeWorker({ cores: 2, memoryMiB: 3072 });
    assert.deepEqual([status.status, status.cpus, status.maxmem, pending], ["running", 2, 3072 * 2 ** 20, []]);
    await assertSettled();
  });

  it("move to another host", async function () {
    const { host } = await site.vm(worker);
    const other = hosts.find((each) => each !== host) ?? this.skip();
    site.edit("luna", (config) => Object.assign(config, { overrides: { lunawk01: { host: other } } }));
    await site.succeed("up luna --only");
    const moved = await site.vm(worker);
    assert.deepEqual([moved.host, moved.status.status], [other, "running"]);
  });

  it("get an empty system disk and keep their other disks when the node is replaced", async () => {
    const volumes = async () => {
      const { config } = await site.vm(worker);
      return [config.scsi0, config.scsi1, config.unused0].map((disk) => disk?.split(",")[0]);
    };
    const [system, data] = await volumes();
    await site.succeed("replace luna lunawk01 --yes");
    const [renewed, ...others] = await volumes();
    assert.notEqual(renewed, system);
    assert.deepEqual(others, [data, undefined]);
  });

  it("are deleted when their node leaves", async () => {
    site.edit("luna", (config) => Object.assign(config, { workers: {}, overrides: {} }));
    await site.succeed("up luna --only");
    assert.deepEqual(
      (await site.guests()).map(({ vmid }) => vmid),
      [target.firstVmId + 11],
    );
  });
});
