/** Clusters with one or two control planes, which have no member of etcd to spare. */
import assert from "node:assert/strict";
import { runCommand } from "../support/command-line.ts";
import { twoNodeSite } from "../support/common-sites.ts";
import { runPulumi } from "../support/plain-pulumi.ts";
import { silent } from "../support/site.ts";

describe("a cluster with few control planes", function () {
  this.timeout(600_000);
  const site = twoNodeSite();
  const set = (settings: object) => site.edit("luna", (config) => Object.assign(config, settings));
  const vms = () => site.world().parts.proxmox?.vms ?? {};
  const memory = () => Object.values(vms()).map(({ config }) => `${config.name} ${config.memory?.dedicated}`);
  const pair = { count: 2, allowEvenCount: true };
  before(() => site.deploy("luna"));
  after(() => site.remove());

  async function hang(vmId: number): Promise<void> {
    site.changeWorld(({ parts }) => {
      Object.assign(parts.proxmox?.vms[vmId] ?? assert.fail(), { isHung: true });
      Object.assign(parts.talos?.machines[`vm/${vmId}`] ?? assert.fail(), {
        phase: "booting",
        phaseSinceMs: Number.MAX_SAFE_INTEGER,
        ready: false,
      });
    });
    await site.pass(120);
  }

  for (const [node, vmId] of [
    ["lunacp01", 102_011],
    ["lunawk01", 102_021],
  ] as const) {
    it(`gets ${node} back with \`reboot --power-cycle\` if it hangs`, async () => {
      await hang(vmId);
      assert.equal((await runCommand(site, 1, "reboot", "luna", node)).ok, false);
      assert.deepEqual((await runCommand(site, 0, "reboot", "luna", node, "--power-cycle")).rebooted, [node]);
      await runCommand(site, 0, "status", "luna", "--wait");
      site.changeWorld(({ parts }) => void delete parts.proxmox?.vms[vmId]?.isHung);
    });
  }

  it("refuses to resize or reboot a pair before anything changes", async () => {
    set({ controlPlanes: pair });
    await site.succeed("up luna --only");
    const before = memory();
    const refusal = /etcd has two members, .* add or remove a control plane with `up`/;
    set({ controlPlanes: { ...pair, memoryMiB: 6144 }, workers: { wk: { count: 1, memoryMiB: 6144 } } });
    assert.match(JSON.stringify(await site.run("preview luna --only")), refusal);
    assert.match((await runPulumi(site.folder, "luna", "up")).failure ?? "", refusal);
    assert.deepEqual(memory(), before);

    const patches = [{ cluster: { etcd: { extraArgs: { "election-timeout": "5000" } } } }];
    set({ controlPlanes: { ...pair, patches } });
    const { stacks } = await site.run("up luna --only", silent, { previewFirst: false });
    assert.match(JSON.stringify(stacks[0]?.failure), refusal);
    assert.deepEqual(memory(), before);
  });

  it("changes a pair without a reboot, and resizes its control planes once there are three", async () => {
    set({ controlPlanes: { ...pair, sysctls: { "vm.swappiness": "1" } } });
    await site.succeed("up luna --only");
    set({ controlPlanes: { count: 3 } });
    await site.succeed("up luna --only");
    set({ controlPlanes: { count: 3, memoryMiB: 6144 } });
    await site.succeed("up luna --only");
    assert.deepEqual(memory(), ["lunacp01 6144", "lunacp02 6144", "lunacp03 6144", "lunawk01 6144"]);
  });
});
