import assert from "node:assert/strict";
import { twoNodeSite } from "../support/common-sites.ts";
import { asAdministrator } from "../support/other-guests.ts";
import { runPulumi } from "../support/plain-pulumi.ts";
import type { TestSite } from "../support/site.ts";

const worker = 102_021;

describe("a node's VM", () => {
  let site: TestSite;
  const ids = () => Object.keys(site.world().parts.proxmox.vms).map(Number);
  const failureOf = async (line: string) => (await site.run(line)).stacks.at(-1).failure?.causes[0].message;
  const setId = (vmId: number) =>
    site.edit("luna", (config) => Object.assign(config, { overrides: { lunawk01: { vmId } } }));
  const assertAdopted = async (vmId: number) => {
    await asAdministrator(site, (admin) => Object.assign(admin.vm(vmId).config, { poolId: "orrery" }));
    const mark = site.mark();
    await site.succeed("up luna");
    assert.deepEqual(
      ids(),
      [vmId, 102_011].sort((a, b) => a - b),
    );
    const disruptions = ["vm.create", "vm.delete", "vm.stop", "vm.shutdown", "vm.renewDisk"];
    assert.deepEqual(
      site.recordsSince(mark).filter(({ kind }) => disruptions.includes(kind)),
      [],
    );
    assert.deepEqual((await site.succeed("preview luna --only --refresh")).luna.changes, []);
  };

  beforeEach(async () => {
    site = twoNodeSite();
    await site.deploy("luna");
  });
  afterEach(() => site.remove());

  for (const isRefreshed of [false, true]) {
    it(`that was restored under another ID gets no twin, and is adopted${isRefreshed ? " after a refresh" : ""}`, async () => {
      const { host } = await asAdministrator(site, (admin) => admin.restore(worker, 777));
      if (isRefreshed) await site.refresh("luna");
      const refusal = new RegExp(
        `the VM of lunawk01 was restored as VM 777 on ${host}, and a new one would have the same addresses; to adopt it, add it to the pool \\(\`pveum pool modify orrery --vms 777\`\\), set \`vmId: 777\` under \`overrides.lunawk01\` and run`,
      );
      assert.match(await failureOf("up luna --only --refresh"), refusal);
      assert.match((await runPulumi(site.folder, "luna", "up")).failure, refusal);
      assert.deepEqual(ids(), [777, 102_011]);
      setId(777);
      if (!isRefreshed) {
        await asAdministrator(site, ({ state }) => Object.assign(state, { tokenPool: "orrery" }));
        assert.match(await failureOf("up luna --only"), /which the token cannot change; add it to its pool/);
      }
      await assertAdopted(777);
      await site.succeed("destroy luna --yes");
      assert.deepEqual(ids(), []);
    });
  }

  it('that was restored with "unique" is only adopted once it has its old identity', async () => {
    const { identity, config } = site.world().parts.proxmox.vms[worker];
    await asAdministrator(site, (admin) => admin.restore(worker, 777, { unique: true }));
    setId(777);
    const command = `stop it, run \`qm set 777 --smbios1 uuid=${identity.uuid} --net0 virtio=${config.networkDevices[0].macAddress},`;
    assert.ok((await failureOf("up luna --only --refresh")).includes(command));
    await asAdministrator(site, (admin) => Object.assign(admin.vm(777), { identity, config }));
    await assertAdopted(777);
  });

  it("that was restored with a firewall rule of an administrator keeps that rule", async () => {
    site.edit("shared", (config) =>
      Object.assign(config, { firewall: { enabled: true, managementRanges: ["10.0.0.0/24"] } }),
    );
    await site.succeed("up luna");
    await asAdministrator(site, ({ state }) =>
      state.firewall[`vm/${worker}`].rules.unshift({ type: "in", action: "ACCEPT", proto: "tcp", dport: "30080" }),
    );
    await site.succeed("up luna --only --refresh");
    const { rules } = site.world().parts.proxmox.firewall[`vm/${worker}`];
    await asAdministrator(site, (admin) => admin.restore(worker, 777));
    setId(777);
    await assertAdopted(777);
    assert.deepEqual(site.world().parts.proxmox.firewall["vm/777"].rules, rules);
  });

  it("is not started beside its restored backup, which is adopted once the original is deleted", async () => {
    await asAdministrator(site, (admin) => {
      const original = structuredClone(admin.vm(worker));
      admin.restore(worker, 777);
      admin.state.vms[worker] = { ...original, status: "stopped" };
    });
    const refusal =
      /VM 777 on \w+ is a copy of lunawk01, .* delete VM 102021 and set `vmId: 777` under `overrides.lunawk01`/;
    assert.match(await failureOf("up luna --only --refresh"), refusal);
    assert.match((await runPulumi(site.folder, "luna", "up")).failure, refusal);
    assert.equal(site.world().parts.proxmox.vms[worker].status, "stopped");
    await asAdministrator(site, (admin) => admin.delete(worker));
    setId(777);
    await assertAdopted(777);
  });

  it("that was restored stays if its node is removed", async () => {
    await asAdministrator(site, (admin) => admin.restore(worker, 777));
    const { luna } = await site.succeed("destroy luna --yes");
    assert.deepEqual(ids(), [777]);
    assert.match(luna.warnings.join("\n"), /the VM of lunawk01 was restored as VM 777 on \w+, which stays/);
  });

  it("is still ours without its name and tags, and its running clone is reported and left alone", async () => {
    await asAdministrator(site, (admin) => {
      admin.clone(worker, 102_030, "running");
      admin.clone(worker, 778, "stopped");
      Object.assign(admin.vm(worker).config, { name: "renamed", tags: [] });
    });
    const { vms } = site.world().parts.proxmox;
    const copies = (await site.succeed("status luna")).luna.warnings.filter((text) => text.includes("copy"));
    assert.deepEqual(copies, [
      `VM 102030 "Copy-of-VM-lunawk01" on ${vms[worker].host} is a running copy of lunawk01, with its keys and its address; stop it with \`qm stop 102030\``,
    ]);
    await site.succeed("destroy luna --yes");
    assert.deepEqual(site.world().parts.proxmox.vms, { 778: vms[778], 102030: vms[102_030] });
  });
});
