import assert from "node:assert/strict";
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { maintainHost, resumeHost } from "../../../src/features/hosts/cli/maintenance.ts";
import { powerOn, shutDown } from "../../../src/features/hosts/cli/power.ts";
import { type UpdateRequest, updateHosts } from "../../../src/features/hosts/cli/update-hosts.ts";
import { runCommand } from "../support/command-line.ts";
import { silent, TestSite } from "../support/site.ts";

describe("update-hosts in the lab", () => {
  const site = new TestSite([]);
  const { signal } = new AbortController();
  const terminal = { options: { display: () => silent, stop: { run: signal, engine: signal } }, log: () => {} };
  const place = { lab: true, folder: site.folder };
  const file = join(site.folder, ".orrery", "lab", "update-hosts.json");
  const all = ["pve1", "pve2", "pve3", "pve4"];
  let initial: string[];
  let commands: string[];
  const vms = () => Object.values(site.world().parts.proxmox?.vms ?? {});
  const places = () => vms().map(({ config, host, status }) => `${config.name} ${host} ${status} ${config.tags}`);
  const editRound = (changes: object) =>
    writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, "utf8")), ...changes }));

  /** @param failing host whose command fails */
  function update(request: Partial<UpdateRequest> = {}, failing?: string) {
    const command: UpdateRequest["command"] = async (host, _address, control) => {
      commands.push(host);
      if (host === failing) return 100;
      const { guests } = await control.inventory();
      const running = guests.filter((guest) => guest.host === host && guest.status === "running");
      assert.deepEqual(running, []);
      await control.api.call("POST", `/nodes/${host}/status`, { command: "reboot" });
      return 255;
    };
    return updateHosts({ ...place, command, ...request }, terminal);
  }

  before(async () => {
    cpSync(join(import.meta.dirname, "../cases", "ha-moved-vm"), site.folder, { recursive: true });
    site.edit("shared", ({ proxmox }) => Object.assign(proxmox.hosts, { pve4: {} }));
    site.edit("x", (config) => Object.assign(config, { rollout: { healthTimeoutSeconds: 200 } }));
    await site.succeed("up x");
    initial = places();
  });
  beforeEach(() => {
    commands = [];
  });
  after(() => site.remove());

  it("changes nothing for a plan, without a confirmation, or if a later host is refused", async () => {
    const mark = site.mark();
    const { ok, plan } = await update({ dryRun: true });
    assert.deepEqual(
      [ok, plan.map(({ host, steps }) => `${host} ${steps.length}`)],
      [true, ["pve1 2", "pve2 1", "pve3 1", "pve4 0"]],
    );
    assert.equal((await update({ confirm: async () => false })).ok, false);
    const { error } = await update({ hosts: ["pve4", "pve1"], noMigration: true });
    assert.match(error ?? "", /^cluster x would have no node for its pods .*\nnothing was changed$/);
    await assert.rejects(update({ hosts: ["pve5"] }), /"pve5" is not a host/);
    assert.deepEqual([commands, site.recordsSince(mark, "vm.migrate"), existsSync(file)], [[], [], false]);
  });

  it("shares its check of Ceph with `maintain`", async () => {
    const setCeph = (ceph?: object) => site.changeWorld(({ parts }) => Object.assign(parts.proxmox ?? {}, { ceph }));
    const lines: string[] = [];
    const maintain = (dryRun: boolean) =>
      maintainHost({ ...place, host: "pve1", dryRun }, { ...terminal, log: (line) => void lines.push(line) });
    setCeph({ checks: { PG_DEGRADED: "HEALTH_WARN" } });
    assert.match((await maintain(false)).error ?? "", /^Ceph reports PG_DEGRADED: .*\nnothing was changed$/);
    assert.deepEqual(places(), initial);
    setCeph({ checks: { PG_DEGRADED: "HEALTH_WARN" }, muted: ["PG_DEGRADED"] });
    assert.equal((await maintain(true)).ok, true);
    assert.match(lines.join("\n"), /run `ceph osd set noout` first/);
    setCeph(undefined);
  });

  it("stops at a failure, and continues there", async () => {
    const { error, updated, remaining } = await update({}, "pve2");
    assert.match(
      error ?? "",
      /exited with 100\n.* continue with pve2, pve3, pve4\nto stop instead, run `.* resume pve2/,
    );
    assert.deepEqual([updated, remaining], [["pve1"], all.slice(1)]);
    assert.match((await update({ hosts: ["pve3"] })).error ?? "", /^the update of pve2 is not finished; name it too/);
    assert.match((await update({ hosts: ["pve3"], startOver: true })).error ?? "", /^host pve2 is in maintenance/);
    assert.deepEqual((await update({ hosts: ["pve3", "pve2"] })).updated, ["pve2", "pve3"]);
    const last = await update();
    assert.deepEqual([last.skipped, last.updated], [all.slice(0, 3), ["pve4"]]);
    assert.deepEqual([commands, places(), existsSync(file)], [["pve1", "pve2", ...all.slice(1)], initial, false]);
  });

  it("runs another command on all hosts, also on one whose first command has ended", async () => {
    const setBroken = (brokenStorages: string[]) =>
      site.changeWorld(({ parts }) => Object.assign(parts.proxmox ?? {}, { boots: { pve3: { brokenStorages } } }));
    const hosts = ["pve4", "pve3"];
    setBroken(["ceph"]);
    assert.match(
      (await update({ hosts, commandLine: "first", timeoutSeconds: 200 })).error ?? "",
      /pve3 is not healthy/,
    );
    setBroken([]);
    await resumeHost({ ...place, host: "pve3" }, terminal);
    const { updated, skipped } = await runCommand(site, 0, "update-hosts", ...hosts, "--run", "first", "--dry-run");
    assert.deepEqual([updated, skipped], [[], ["pve4"]]);
    assert.equal((await update({ hosts, commandLine: "urgent" })).error, undefined);
    assert.deepEqual([commands, existsSync(file)], [[...hosts, "pve3", "pve4"], false]);
  });

  it("starts an abandoned round from the beginning, and keeps a second run out", async () => {
    await update({ hosts: ["pve4", "pve3"] }, "pve3");
    assert.equal((await resumeHost({ ...place, host: "pve3" }, terminal)).ok, true);
    const skipped = async (request = {}) => (await update({ dryRun: true, ...request })).skipped;
    assert.deepEqual([await skipped(), await skipped({ startOver: true })], [["pve4"], []]);
    editRound({ holder: { machine: hostname(), pid: process.ppid } });
    assert.match((await update()).error ?? "", /^process \d+ is updating the hosts/);
    editRound({ holder: undefined, startedAt: new Date(Date.now() - 30 * 86_400_000).toISOString() });
    assert.deepEqual(await skipped(), []);
  });

  it("leaves a cluster off that is shut down, even if a stack file has a typo", async () => {
    assert.equal((await shutDown(place, terminal)).ok, true);
    const [off, mark] = [places(), site.mark()];
    writeFileSync(join(site.folder, "Pulumi.y.yaml"), "config: { orrery:cluster: { idd: 1 } }");
    const { error } = await update({ noMigration: true, startOver: true });
    rmSync(join(site.folder, "Pulumi.y.yaml"));
    assert.deepEqual([error, commands, places(), site.recordsSince(mark, "vm.start")], [undefined, all, off, []]);
    assert.equal((await powerOn(place, terminal)).ok, true);
    assert.deepEqual([places(), vms().filter(({ config }) => !config.onBoot)], [initial, []]);
  });

  it("empties no host with a node of another maintenance, even if that node is shut down", async () => {
    const [{ target: host = "" } = {}] = (await maintainHost({ ...place, host: "pve3" }, terminal)).done;
    await shutDown(place, terminal);
    assert.match((await maintainHost({ ...place, host }, terminal)).error ?? "", /^host pve3 is in maintenance; run/);
    await resumeHost({ ...place, host: "pve3" }, terminal);
    assert.deepEqual([(await powerOn(place, terminal)).ok, places()], [true, initial]);
  });

  it("begins with a host that is in maintenance, and runs no command of the user in the lab", async () => {
    await maintainHost({ ...place, host: "pve3" }, terminal);
    const trace = join(site.folder, "trace");
    const { updated } = await runCommand(site, 0, "update-hosts", "pve4", "pve3", "--run", `touch ${trace}`);
    assert.deepEqual(
      [updated, places(), existsSync(trace), existsSync(file)],
      [["pve3", "pve4"], initial, false, false],
    );
  });
});
