/** "A host is lost" in docs/recovery.md. */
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
    site.edit("luna", (config) => Object.assign(config, { workers: { wk: { count: 1 } }, addons: {} }));
    await site.succeed("up luna");
  });
  after(() => site.remove());

  it("gets its control plane again on another host", async () => {
    assert.equal(proxmox().vms[102013]?.host, "pve03");
    site.changeWorld(({ parts }) => {
      delete parts.proxmox?.hosts.pve03;
      delete parts.proxmox?.vms[102013];
      delete parts.talos?.machines["vm/102013"];
    });
    site.edit("shared", (config) => void delete (config.proxmox as Proxmox).hosts.pve03);

    const { luna } = await site.succeed("up luna --refresh", undefined, true);

    assert.ok(luna?.summary?.kind === "cluster");
    assert.deepEqual(
      luna.summary.nodes.map(({ state }) => state),
      Array(4).fill("ready"),
    );
    const host = proxmox().vms[102013]?.host ?? assert.fail("the VM does not exist");
    assert.equal(proxmox().firewall["vm/102013"]?.options?.nodeName, host);
    assert.equal((await site.succeed("up luna --refresh")).luna?.result, "unchanged");
  });
});
