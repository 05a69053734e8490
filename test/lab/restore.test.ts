import assert from "node:assert/strict";
import talosBackup from "../../catalogue/addons/talos-backup.ts";
import { runCommand } from "./support/command-line.ts";
import { stopVms, withLab } from "./support/outside-pulumi.ts";
import { silent, TestSite } from "./support/site.ts";

describe("backup and restore in the lab", () => {
  const site = new TestSite();
  after(() => site.remove());

  const orrery = (code: number, command: string, ...more: string[]) => runCommand(site, code, command, "luna", ...more);

  it("returns a cluster with its Secrets after all VMs of Proxmox VE are lost", async () => {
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

    await withLab(site, ({ env }) => stopVms(env, ["lunacp01", "lunawk01"], "delete"));
    const { luna: planned } = await site.succeed("preview luna --only");
    assert.equal(planned?.warnings.filter((text) => text.includes("does not exist on any host")).length, 2);
    const mark = site.mark();
    const { stacks } = await site.run("up luna --only --refresh");
    assert.match(JSON.stringify(stacks[0]?.failure ?? stacks), /has lost its data/);
    const configured = site.recordsSince(mark, "node.install").map(({ subject }) => subject);
    assert.deepEqual(configured, ["lunacp01", "lunawk01"]);
    assert.deepEqual(orrery(0, "restore", "--from", snapshot), { ok: true, cluster: "luna", snapshot });
    assert.match(JSON.stringify(site.world().parts.kubernetes), /talos-backup\/backup-store/);
    const { luna } = await site.succeed("up luna --only --refresh");
    assert.ok(luna?.summary?.kind === "cluster");
    assert.deepEqual(
      luna.summary.nodes.map(({ state }) => state),
      ["ready", "ready"],
    );
  });

  it("starts a control plane that is off with `up --refresh`, and then refreshes the add-ons", async () => {
    const secrets = () =>
      Object.values(site.world().parts.kubernetes?.clusters ?? {}).map(({ objects }) => secret in objects);
    const secret = "Secret./talos-backup/backup-store";
    site.changeWorld(({ parts }) => {
      for (const { objects } of Object.values(parts.kubernetes?.clusters ?? {})) delete objects[secret];
    });
    await withLab(site, ({ env }) => stopVms(env, ["lunacp01"]));
    const { luna } = await site.succeed("up luna --only --refresh", silent, true);
    assert.deepEqual(
      luna?.changes.map(({ operation, urn }) => `${operation} ${urn.split("::").at(-1)}`),
      ["update lunacp01", "create luna-secret-talos-backup-backup-store"],
    );
    assert.deepEqual(secrets(), [true]);
  });
});
