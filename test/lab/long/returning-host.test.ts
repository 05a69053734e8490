import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { abandonMaintenance } from "../../../src/features/hosts/cli/abandon-maintenance.ts";
import { forgetHosts } from "../../../src/features/hosts/cli/forget-hosts.ts";
import { neverStopped, silent, TestSite } from "../support/site.ts";

describe("a standalone host that returns after forget-host in the lab", () => {
  const site = new TestSite([]);
  const terminal = { options: { display: () => silent, stop: neverStopped }, log: () => {} };
  const place = { lab: true, folder: site.folder };
  const setOffline = (offlineHosts: string[]) =>
    site.changeWorld(({ parts }) => Object.assign(parts.proxmox ?? {}, { offlineHosts }));
  const setMachines = (change: object) =>
    site.changeWorld(({ parts }) => {
      for (const machine of Object.values(parts.talos?.machines ?? {})) Object.assign(machine, change);
    });
  const setHost = (host: string) =>
    site.edit("x", (config) => Object.assign(config, { overrides: { xwk01: { host } } }));
  after(() => site.remove());

  it("keeps its VM, and no other host gets a second one", async () => {
    cpSync(join(import.meta.dirname, "../cases/standalone-hosts"), site.folder, { recursive: true });
    setHost("pve2");
    await site.succeed("up");
    setOffline(["pve2"]);
    await assert.rejects(abandonMaintenance({ ...place, host: "pve2" }, terminal), /its VMs keep their marks/);
    const forget = (unchecked = false) => forgetHosts({ ...place, hosts: ["pve2"], unchecked }, terminal);
    await assert.rejects(forget(), /pve2 is not lost, because xwk01 answers/);
    setMachines({ apiFault: "unreachable" });
    await assert.rejects(forget(true), /pve2 is not lost, because xwk01 is ready in Kubernetes/);
    setMachines({ apiFault: undefined, disconnected: true });
    await assert.rejects(forget(), /no other node of cluster x answers either.*add --unchecked/);
    assert.deepEqual((await forget(true)).vms, ["xwk01"]);
    setMachines({ disconnected: false });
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
