/** Does what another user of the hosts does between two commands. */
import assert from "node:assert/strict";
import { backUp } from "./backup.ts";
import type { Client, Open } from "./client.ts";
import type { RealSite } from "./site.ts";

export class OtherUser {
  private readonly site: RealSite;
  readonly api: Client;

  constructor(site: RealSite) {
    this.site = site;
    this.api = site.target.admin ?? site.target.api;
  }

  async pathOf(vmId: number): Promise<string> {
    const guest = (await this.site.guests()).find(({ vmid }) => vmid === vmId);
    return `/nodes/${(guest ?? assert.fail(`VM ${vmId} does not exist`)).node}/qemu/${vmId}`;
  }

  /** Returns everything of a VM that an update, a restart or a deletion would change. */
  async read(vmId: number): Promise<Open> {
    const path = await this.pathOf(vmId);
    const parts = ["config", "status/current", "firewall/rules", "firewall/options"];
    const [config, { pid }, rules, options] = await Promise.all(parts.map((part) => this.api.get(`${path}/${part}`)));
    return { config, pid, rules, options };
  }

  async delete(vmId: number): Promise<void> {
    const path = await this.pathOf(vmId);
    await this.api.change("POST", `${path}/status/stop`);
    await this.api.change("DELETE", `${path}?purge=1`);
    await this.site.environment.nodes.follow();
  }

  /** Replaces a VM with the running VM `nas`. It is in Orrery's pool, so no missing privilege protects it. */
  async takeId(vmid: number): Promise<void> {
    const { pool, bridge, diskStorage } = this.site.target;
    const path = await this.pathOf(vmid);
    await this.delete(vmid);
    const devices = { scsi0: `${diskStorage.name}:1`, net0: `virtio,bridge=${bridge},link_down=1` };
    await this.api.change("POST", path.replace(/\/\d+$/, ""), { vmid, name: "nas", pool, agent: 1, ...devices });
    await this.addRule(`${path}/firewall/rules`);
    await this.api.change("POST", `${path}/status/start`);
    await this.site.untilListed(vmid, "running", "nas");
  }

  /** Backs up a VM, deletes it, and restores and starts it under another ID. A backup does not contain the pool. */
  async restore(vmid: number, newId: number): Promise<void> {
    const path = await this.pathOf(vmid);
    const host = path.replace(/\/qemu.*/, "");
    await this.api.change("POST", `${path}/status/stop`);
    const backup = await backUp(this.api, path);
    try {
      await this.site.environment.nodes.handOver(vmid, newId);
      await this.delete(vmid);
      await this.api.change("POST", `${host}/qemu`, { vmid: newId, archive: backup.archive });
    } finally {
      await backup.remove();
    }
    await this.api.change("POST", `${host}/qemu/${newId}/status/start`);
    await this.site.untilListed(newId, "running");
  }

  /** Backs up a VM, and restores the backup over it. */
  restoreInPlace(vmid: number): Promise<void> {
    return this.whileStopped(vmid, async (path) => {
      const backup = await backUp(this.api, path);
      await backup.restoreInPlace().finally(backup.remove);
      await this.site.environment.nodes.keepSystem(vmid);
    });
  }

  async whileStopped(vmid: number, change: (path: string) => Promise<void>): Promise<void> {
    const path = await this.pathOf(vmid);
    await this.api.change("POST", `${path}/status/stop`);
    await this.site.untilListed(vmid, "stopped");
    await this.site.environment.nodes.follow();
    await change(path);
    await this.api.change("POST", `${path}/status/start`);
    await this.site.untilListed(vmid, "running");
  }

  /** Adds the rule "by hand" at the top of a VM's rules or a security group. */
  addRule(path: string): Promise<void> {
    const rule = { type: "in", action: "ACCEPT", proto: "tcp", dport: 30080, enable: 1, comment: "by hand" };
    return this.api.change("POST", path, rule);
  }
}
