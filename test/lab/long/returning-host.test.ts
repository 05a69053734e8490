import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { abandonMaintenance } from "../../../fleet/conditions/abandon-maintenance.ts";
import { forgetHosts } from "../../../fleet/hosts/forget-hosts.ts";
import { neverStopped, silent, TestSite } from "../support/site.ts";

describe("a standalone host that returns after forget-host in the lab", () => {
  const site = new TestSite([]);
  const terminal = { options: { display: () => silent, stop: neverStopped }, log: () => {} };
  const place = { lab: true, folder: site.folder };
  const setOffline = (offlineHosts: string[]) =>
    site.changeWorld(({ parts }) => Object.assign(parts.proxmox ?? {}, { offlineHosts }));
  const setHost = (host: string) =>
    site.edit("x", (config) => Object.assign(config, { overrides: { xwk01: { host } } }));
  after(() => site.remove());

  it("keeps its VM, and no other host gets a second one", async () => {
    cpSync(join(import.meta.dirname, "../cases/standalone-hosts"), site.folder, { recursive: true });
    setHost("pve2");
    await site.succeed("up");
    setOffline(["pve2"]);
    await assert.rejects(abandonMaintenance({ ...place, host: "pve2" }, terminal), /its VMs keep their marks/);
    assert.deepEqual((await forgetHosts({ ...place, hosts: ["pve2"] }, terminal)).vms, ["xwk01"]);
    setOffline([]);
    const mark = site.mark();
    setHost("pve1");
    const failures = (await site.run("up")).stacks.map(({ failure }) => failure);
    assert.match(JSON.stringify(failures), /its VM 50021 exists on pve2.*set it to pve2/);
    setHost("pve2");
    const { x } = await site.succeed("up x --only");
    assert.deepEqual(x?.summary?.kind === "cluster" && x.summary.nodes.map(({ state }) => state), ["ready", "ready"]);
    assert.deepEqual(
      site.recordsSince(mark).filter(({ kind }) => /^vm\.(creat|delet|destr)/.test(kind)),
      [],
    );
  });
});
