import assert from "node:assert/strict";
import { withPulumi } from "../support/automation.ts";
import { asAdministrator } from "../support/other-guests.ts";
import { TestSite } from "../support/site.ts";

const worker = 102_021;

describe("the interface of a node's data disk", () => {
  let site: TestSite;
  const volumes = () => site.world().parts.proxmox.vms[worker]?.volumes;
  const failureOf = async (line: string) =>
    (await site.run(line)).stacks
      .at(-1)
      .failure?.causes.map(({ message }) => message)
      .join("\n");
  const setPool = (settings: object) => site.edit("luna", ({ workers }) => Object.assign(workers.wk, settings));

  beforeEach(async () => {
    site = new TestSite();
    const workers = { wk: { count: 1, dataDisksGiB: [100] } };
    site.edit("luna", (config) => Object.assign(config, { addons: {}, controlPlanes: { count: 1 }, workers }));
    await site.deploy("luna");
  });
  afterEach(() => site.remove());

  it("does not make another disk ours, even with the same volume name and after a refresh", async () => {
    const volume = await asAdministrator(site, (admin) => {
      const own = admin.detach(worker, "scsi1");
      delete admin.vm(worker).volumes.unused0;
      assert.equal(admin.attach(worker, "scsi1", 500), own);
      return own;
    });
    const before = volumes();
    await site.refresh("luna");
    setPool({ count: 0 });
    const named = `would delete scsi1 (${volume}, 500 GiB)`;
    assert.ok((await failureOf("up luna --only")).includes(`the removal of lunawk01 ${named}`));
    const mark = site.mark();
    const errors = await withPulumi(site, "luna", (stack, options) => stack.destroy({ ...options, runProgram: true }));
    assert.ok(errors.join().includes(`the deletion of lunawk01 ${named}`), errors.join());
    assert.ok((await failureOf("destroy luna --yes")).includes(named));
    assert.deepEqual([volumes(), site.recordsSince(mark, "vm.delete")], [before, []]);

    await asAdministrator(site, (admin) => {
      admin.detach(worker, "scsi1");
      delete admin.vm(worker).volumes.unused0;
    });
    await site.succeed("up luna --only");
    assert.equal(volumes(), undefined);
  });

  it("does not let `allowDataLoss` delete another disk after a refresh", async () => {
    await asAdministrator(site, (admin) => {
      admin.detach(worker, "scsi1");
      admin.attach(worker, "scsi1", 100);
    });
    const before = volumes();
    await site.refresh("luna");
    setPool({ dataDisksGiB: [] });
    site.edit("luna", (config) => Object.assign(config, { allowDataLoss: ["lunawk01/scsi1"] }));
    assert.match(await failureOf("up luna --only"), /would detach or take over scsi1/);
    assert.deepEqual(volumes(), before);
  });

  it("does not make a larger disk pass for ours in the check against shrinking", async () => {
    const volume = await asAdministrator(site, (admin) => {
      const own = admin.detach(worker, "scsi1");
      admin.attach(worker, "scsi1", 500);
      return own;
    });
    await site.refresh("luna");
    assert.ok((await failureOf("up luna --only")).includes(`if unused0 (${volume}) has the data`));
  });

  it("stops plain Pulumi after a refresh has missed its disk, and the hinted command continues", async () => {
    await asAdministrator(site, (admin) => {
      admin.detach(worker, "scsi1");
      delete admin.vm(worker).volumes.unused0;
    });
    await site.refresh("luna");
    const before = volumes();
    const errors = await withPulumi(site, "luna", (stack, options) => stack.up(options));
    assert.match(errors.join(), /a disk was missing at the last refresh.* up luna --refresh/);
    assert.deepEqual(volumes(), before);
    await site.succeed("up luna --only --refresh", undefined, true);
    assert.equal(volumes().scsi1.sizeGiB, 100);
  });

  it("gets no empty disk while ours is detached, and that one is not deleted with its node", async () => {
    const { config, volumes: attached } = site.world().parts.proxmox.vms[worker];
    const volume = await asAdministrator(site, (admin) => admin.detach(worker, "scsi1"));
    const before = volumes();
    assert.ok((await failureOf("up luna --only --refresh")).includes(`its disk scsi1 (${volume}) is now unused0`));
    setPool({ count: 0 });
    assert.ok((await failureOf("up luna --only")).includes(`unused0 (${volume}, 100 GiB), which was its disk scsi1`));
    assert.deepEqual(volumes(), before);

    setPool({ count: 1 });
    await asAdministrator(site, (admin) => Object.assign(admin.vm(worker), { config, volumes: attached }));
    await site.succeed("up luna --only --refresh");
    assert.deepEqual(Object.keys(volumes()).sort(), Object.keys(attached).sort());
  });
});
