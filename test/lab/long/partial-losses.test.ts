/** `recover` does what each kind of loss needs. */
import assert from "node:assert/strict";
import { globSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { checkRecoveryFile } from "../../../src/features/backups/cli/doctor/recovery-file.ts";
import type { Recovery } from "../../../src/features/backups/cli/recover/outcome.ts";
import { drillRecoveryFile } from "../../../src/features/backups/cli/recovery-file.ts";
import { Cluster } from "../../../src/program/public.ts";
import { projectFolder } from "../../../src/setup/places.js";
import { byHand } from "../support/by-hand.ts";
import { recover } from "../support/checked-runs.ts";
import { runCommand } from "../support/command-line.ts";
import { stopVms, withLab } from "../support/outside-pulumi.ts";
import { ProgramSite } from "../support/program-site.ts";
import { addBucket, loseEverything } from "../support/recovery-site.ts";
import { neverStopped, silent, TestSite } from "../support/site.ts";

/** Returns the result for the only cluster. */
async function recoverIn(
  { folder }: TestSite,
  key: string,
  etcd?: string,
  names: string[] = [],
): Promise<Recovery["clusters"][number]> {
  const terminal = { options: { display: () => silent, stop: neverStopped }, log() {} };
  const { clusters } = await recover(
    { lab: true, json: true, folder, clusters: names, key, etcd },
    terminal,
    async () => true,
  );
  assert.ifError(clusters[0]?.error);
  return clusters[0] ?? assert.fail();
}

describe("recover, for a cluster of VMs", function () {
  this.timeout(600_000);
  const site = new TestSite();
  const place = { lab: true, folder: site.folder };
  const outcome = async () => JSON.stringify(await recoverIn(site, key));
  let key: string;

  function setRelease(versions: object): void {
    site.edit("shared", (config) => Object.assign((config.releases as { stable: object }).stable, versions));
  }

  before(async () => {
    key = await addBucket(site);
    setRelease({ kubernetes: "1.34.3", cilium: "1.18.4", gatewayApi: "1.3.0" });
    site.edit("luna", (config) =>
      Object.assign(config, { controlPlanes: { count: 1 }, workers: { wk: { count: 1 } }, addons: {} }),
    );
    await site.succeed("up");
    await byHand(
      site,
      "luna",
      async ({ api }) => void api.apply({ apiVersion: "v1", kind: "Namespace", metadata: { name: "manual" } }),
    );
  });
  after(() => site.remove());

  it("is preceded by a doctor and a drill that find a missing file", async () => {
    rmSync(join(site.folder, ".orrery/lab/buckets/backups/recovery"), { recursive: true });
    assert.match(JSON.stringify(await checkRecoveryFile(place)), /"warned".*the recovery file is missing/);
    assert.match((await drillRecoveryFile({ ...place, key })).error ?? "", /the recovery file is missing/);
    await runCommand(site, 0, "backup", "luna");
    assert.equal((await checkRecoveryFile(place))[0]?.result, "passed");
    assert.deepEqual((await drillRecoveryFile({ ...place, key })).stacks, ["luna", "shared"]);
  });

  it("does not take a stopped VM or silent hosts for a loss", async () => {
    await withLab(site, ({ env }) => stopVms(env, ["lunacp01"]));
    assert.match(await outcome(), /"blocked".*lunacp01 does not answer, and its VM on pve\d+ is stopped/);
    await withLab(site, ({ env }) => stopVms(env, ["lunacp01"], "delete"));
    const setOffline = (...offlineHosts: string[]) =>
      site.changeWorld(({ parts }) => Object.assign(parts.proxmox ?? {}, { offlineHosts }));
    setOffline("pve01", "pve02", "pve03");
    assert.match(await outcome(), /"blocked".*host pve\d+ is offline/);
    setOffline();
  });

  it("refuses to rebuild a cluster from a stack file that has removed a running node", async () => {
    site.edit("luna", (config) => Object.assign(config, { workers: {} }));
    assert.match(await outcome(), /"blocked".*its stack file no longer has lunawk01/);
    site.edit("luna", (config) => Object.assign(config, { workers: { wk: { count: 1 } } }));
  });

  it("refuses a release that the snapshot and the worker cannot get", async () => {
    setRelease({ kubernetes: "1.36.8", cilium: "1.19.11", gatewayApi: "1.4.1" });
    assert.match(await outcome(), /"blocked".*one minor version at a time/);
  });

  it("restores etcd if only the control planes are lost, and upgrades with Cilium first", async () => {
    setRelease({ kubernetes: "1.35.12" });
    assert.match(await outcome(), /"rebuild","lostNodes":\["lunacp01"\],"etcd":"latest"/);
    await byHand(site, "luna", async ({ api, shell }) => {
      assert.ok(api.get("v1", "Namespace", "manual"));
      assert.match(JSON.stringify(await shell("kubectl get nodes")), /lunacp01.*v1\.35\.12.*lunawk01.*v1\.35\.12/);
    });
  });

  it("removes a lost worker that the stack file no longer has from a running cluster", async () => {
    await withLab(site, ({ env }) => stopVms(env, ["lunawk01"], "delete"));
    site.edit("luna", (config) => Object.assign(config, { workers: {} }));
    assert.match(await outcome(), /"deploy","lostNodes":\["lunawk01"\]/);
    await byHand(site, "luna", async ({ api }) => assert.equal(api.all("nodes").length, 1));
  });

  it("is the way out of `up --only` on new hosts, even if Git is ahead", async () => {
    rmSync(join(site.folder, ".orrery/lab/world.json"));
    const next = async () =>
      (await site.run("up luna --only --refresh", silent, { previewFirst: false })).stacks[0]?.failure?.next ?? "";
    assert.match(await next(), /up shared --refresh/);
    for (const file of globSync(join(site.folder, ".orrery/lab/state/.pulumi/stacks/*/shared.*"))) rmSync(file);
    assert.match(await next(), /recover --key/);
    setRelease({ kubernetes: "1.36.8", cilium: "1.20.5", gatewayApi: "1.6.1" });
    const patches = [{ machine: { sysctls: { "vm.swappiness": "1" } } }];
    site.edit("luna", (config) =>
      Object.assign(config, { controlPlanes: { count: 1, patches }, workers: { wk: { count: 2, patches } } }),
    );
    assert.match(await outcome(), /"etcd":"none"/);
    await byHand(site, "luna", async ({ api }) => assert.equal(api.all("nodes").length, 3));
  });

  it("does not bring back a cluster that was destroyed after the file was saved", async () => {
    const { recoveryFile } = await runCommand(site, 0, "backup");
    await site.succeed("destroy luna");
    const { states, clusters } = await runCommand(site, 0, "recover", "--key", key, "--from", recoveryFile);
    assert.deepEqual([states[0], clusters], [{ stack: "luna", action: "destroyed" }, []]);
  });
});

describe("recover, for a cluster in a user's own program", function () {
  this.timeout(600_000);
  const site = new ProgramSite();
  after(() => site.remove());

  it("runs the program with Pulumi, despite a mistake in the stack file of another cluster", async () => {
    const key = await addBucket(site);
    const args = {
      id: 102,
      release: "stable",
      network: { mode: "vlan" },
      controlPlanes: { count: 1 },
      workers: {},
      backup: false,
    } as const;
    await site.succeed("up shared");
    assert.equal(await site.pulumi("up", () => new Cluster("luna", args, { folder: site.work })), "");
    await runCommand(site, 0, "backup");
    await loseEverything(site);

    for (const name of ["node_modules", "package.json", "tools"])
      symlinkSync(join(projectFolder, name), join(site.folder, name));
    writeFileSync(
      join(site.folder, "index.ts"),
      `import { getStack } from "@pulumi/pulumi";
import { Cluster, program } from ${JSON.stringify(join(projectFolder, "src/program/public.ts"))};
const site = { folder: import.meta.dirname };
export default () => (getStack() === "shared" ? program(site) : void new Cluster("luna", ${JSON.stringify(args)}, site));`,
    );
    const neighbor = "config:\n  orrery:cluster: { id: 51, release: stable, network: { mode: vlan }, addon: {} }\n";
    const file = join(site.folder, "Pulumi.y.yaml");
    writeFileSync(file, neighbor);
    // Without a name, it would also deploy the neighbor.
    assert.match(JSON.stringify(await recoverIn(site, key, undefined, ["luna"])), /"etcd":"none"/);
    const { snapshot } = await runCommand(site, 0, "backup", "luna");
    // The test can only open the lab while all stack files are valid.
    rmSync(file);
    await withLab(site, ({ env }) => stopVms(env, ["lunacp01"], "delete"));
    writeFileSync(file, neighbor);
    assert.equal((await recoverIn(site, key, snapshot, ["luna"])).action, "rebuild");
    rmSync(file);
    await byHand(site, "luna", async ({ api }) => assert.ok(api.get("apps/v1", "DaemonSet", "cilium", "kube-system")));
    writeFileSync(file, neighbor);
    await runCommand(site, 0, "destroy", "luna", "--yes");
  });
});

describe("recover, for bare metal", function () {
  this.timeout(600_000);
  const site = new TestSite();
  after(() => site.remove());

  let key: string;

  function configure(macAddress: string, maintenanceAddress: string): void {
    const metal = [{ role: "controlplane", suffix: 11, macAddress, maintenanceAddress, installDisk: "/dev/sda" }];
    site.edit("luna", (config) =>
      Object.assign(config, { controlPlanes: { count: 0 }, workers: {}, addons: {}, metal }),
    );
  }

  it("installs a new machine that waits in maintenance mode", async () => {
    key = await addBucket(site);
    configure("a0:36:9f:00:00:01", "192.168.7.101");
    await site.succeed("up");
    await loseEverything(site);
    configure("a0:36:9f:00:00:02", "192.168.7.102");
    await site.pass(120);
    assert.match(JSON.stringify(await recoverIn(site, key)), /"etcd":"none"/);
    assert.equal((await site.succeed("preview luna --only")).luna?.result, "unchanged");
  });

  it("restores a snapshot on the next machine", async () => {
    await runCommand(site, 0, "backup", "luna");
    await loseEverything(site);
    configure("a0:36:9f:00:00:03", "192.168.7.103");
    await site.pass(120);
    assert.match(JSON.stringify(await recoverIn(site, key, "latest")), /"etcd":"latest"/);
    assert.equal((await site.succeed("preview luna --only")).luna?.result, "unchanged");
  });
});
