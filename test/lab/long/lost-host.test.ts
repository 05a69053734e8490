/** "A host is lost" in docs/lost-nodes.md. */
import assert from "node:assert/strict";
import { TestSite } from "../support/site.ts";

interface Proxmox {
  hosts: Record<string, unknown>;
  storages: Record<string, unknown>;
  imageStorage: string;
}

describe("a cluster with a firewall and local boot images after the loss of a host", () => {
  const site = new TestSite();
  const proxmox = () => site.world().parts.proxmox ?? assert.fail();
  before(async () => {
    site.edit("shared", (config) => {
      const settings = config.proxmox as Proxmox;
      settings.storages.local = { content: ["iso"] };
      settings.imageStorage = "local";
      config.firewall = { enabled: true, managementRanges: ["10.0.10.0/24"] };
    });
    site.edit("luna", (config) => Object.assign(config, { workers: { wk: { count: 3 } }, addons: {} }));
    await site.deploy("luna");
  });
  after(() => site.remove());

  it("starts a VM whose configuration was moved, and creates a deleted one again", async () => {
    const [moved, deleted] = [102013, 102023];
    assert.deepEqual([proxmox().vms[moved]?.host, proxmox().vms[deleted]?.host], ["pve03", "pve03"]);
    const mark = site.mark();
    site.changeWorld(({ parts }) => {
      delete parts.proxmox?.hosts.pve03;
      Object.assign(parts.proxmox?.vms[moved] ?? assert.fail(), { host: "pve01", status: "stopped" });
      Object.assign(parts.talos?.machines[`vm/${moved}`] ?? assert.fail(), { phase: "off", ready: false });
      delete parts.proxmox?.vms[deleted];
      delete parts.talos?.machines[`vm/${deleted}`];
    });
    site.edit("shared", (config) => void delete (config.proxmox as Proxmox).hosts.pve03);

    const { luna } = await site.succeed("up luna --refresh", undefined, true);

    assert.ok(luna?.summary?.kind === "cluster");
    assert.deepEqual(
      luna.summary.nodes.map(({ state }) => state),
      Array(6).fill("ready"),
    );
    assert.equal(site.recordsSince(mark, "vm.create").length, 1);
    for (const vmId of [moved, deleted]) {
      const host = proxmox().vms[vmId]?.host ?? assert.fail("the VM does not exist");
      assert.equal(proxmox().firewall[`vm/${vmId}`]?.options?.nodeName, host);
    }
    assert.equal((await site.succeed("up luna --refresh")).luna?.result, "unchanged");
  });
});
