import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { resolve } from "node:path";
import talosBackup from "../../catalogue/addons/talos-backup.ts";
import { TestSite } from "./support/site.ts";

describe("backup and restore in the lab", () => {
  const site = new TestSite();
  after(() => site.remove());

  function orrery(code: number, command: string, ...more: string[]) {
    const args = [
      "tools/run.js",
      "fleet/main.ts",
      command,
      "luna",
      ...more,
      "--lab",
      "--json",
      "--folder",
      site.folder,
    ];
    const cwd = resolve(import.meta.dirname, "../..");
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd, encoding: "utf8" });
    assert.equal(status, code, stdout + stderr);
    return JSON.parse(stdout);
  }

  it("returns a cluster with its Secrets after the control plane's VM and the worker's disk are lost", async () => {
    site.edit("luna", (config) => {
      const addons = { cilium: true, "talos-backup": { settings: talosBackup.example } };
      Object.assign(config, { controlPlanes: { count: 1 }, workers: { wk: { count: 1 } }, addons });
    });
    await site.succeed("up luna");
    assert.equal(JSON.parse(site.read(".orrery/lab/luna/backup-store.json")).prefix, "etcd/luna");
    const { snapshot } = orrery(0, "backup");
    assert.match(orrery(1, "restore", "--from", snapshot).error, /etcd has a quorum/);
    // Snapshots of the lab are text.
    assert.match(orrery(1, "drill", "--from", snapshot).clusters[0].error, /^etcd/);

    site.changeWorld(({ parts }) => {
      const { machines } = parts.talos ?? assert.fail();
      delete machines["vm/102011"];
      delete parts.proxmox?.vms[102011];
      delete parts.proxmox?.firewall["vm/102011"];
      const { hardware, boots, phaseSinceMs } = machines["vm/102021"] ?? assert.fail();
      machines["vm/102021"] = {
        hardware,
        boots,
        phaseSinceMs,
        bootFinished: false,
        ready: false,
        phase: "maintenance",
      };
      if (parts.kubernetes) parts.kubernetes.clusters = {};
    });
    // A refresh would fail, because it also reads the objects in Kubernetes.
    const { stacks } = await site.run("up luna --only");
    assert.match(JSON.stringify(stacks[0]?.failure ?? stacks), /has lost its data/);
    assert.deepEqual(orrery(0, "restore", "--from", snapshot), { ok: true, cluster: "luna", snapshot });
    assert.match(JSON.stringify(site.world().parts.kubernetes), /talos-backup\/backup-store/);
    const { luna } = await site.succeed("up luna --only --refresh");
    assert.ok(luna?.summary?.kind === "cluster");
    assert.deepEqual(
      luna.summary.nodes.map(({ state }) => state),
      ["ready", "ready"],
    );
  });
});
