import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { cpSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { maintainHost, resumeHost } from "../../../src/features/hosts/cli/maintenance.ts";
import { powerOn, shutDown } from "../../../src/features/hosts/cli/power.ts";
import type { VmState } from "../../../src/lab/proxmox/state.ts";
import { runCommand } from "../support/command-line.ts";
import { neverStopped, silent, TestSite } from "../support/site.ts";

describe("the nodes that the commands for hosts find in the lab", function () {
  this.bail(true);
  const site = new TestSite([]);
  const place = { lab: true, folder: site.folder };
  const lines: string[] = [];
  const terminal = {
    options: { display: () => silent, stop: neverStopped },
    log: (line: string) => void lines.push(line),
  };
  before(() => cpSync(join(import.meta.dirname, "../cases/hosts-after-failed-up"), site.folder, { recursive: true }));
  beforeEach(() => void lines.splice(0));
  after(() => site.remove());

  const vms = () => Object.values(site.world().parts.proxmox?.vms ?? {});
  const running = () => vms().flatMap(({ config, status }) => (status === "running" ? config.name : []));
  const path = (name: string) => join(site.folder, name);
  const all = ["xcp01", "xwk01", "xwk02"];
  const failingUp = async () => assert.equal((await site.run("up x", silent, { previewFirst: false })).ok, false);
  async function cycle(nodes: string[], clusters?: string[]): Promise<void> {
    const outcome = { ok: true, done: nodes, failed: [] };
    assert.deepEqual([await shutDown({ ...place, clusters }, terminal), running()], [outcome, []]);
    assert.deepEqual([await powerOn({ ...place, clusters }, terminal), running()], [outcome, nodes]);
  }
  /** Adds a VM like that of a worker. */
  function addVm(vmId: number, config: object, status = "running"): void {
    site.changeWorld(({ parts: { proxmox } }) => {
      const model = proxmox?.vms[50_021] as VmState;
      const own = { ...model.config, initialization: undefined, networkDevices: [], ...config };
      Object.assign(proxmox?.vms ?? {}, { [vmId]: { ...model, vmId, host: "pve3", status, config: own } });
    });
  }
  /** Adds a VM with its own identity, and the MAC address that Orrery gives its ID. */
  function addNodeVm(vmId: number, config: object): void {
    const macAddress = `BC:24:11${String(vmId).padStart(6, "0").replace(/../g, ":$&")}`;
    const [device] = site.world().parts.proxmox.vms[50_021].config.networkDevices;
    addVm(vmId, { ...config, networkDevices: [{ ...device, macAddress }] });
    const identity = { uuid: randomUUID(), ctime: vmId };
    site.changeWorld(({ parts }) => Object.assign(parts.proxmox.vms[vmId], { identity }));
  }

  it("include those of a first `up` that has failed", async () => {
    await failingUp();
    const { ok, error } = await maintainHost({ ...place, host: "pve1" }, terminal);
    assert.equal(ok, false);
    assert.match(error ?? "", /^the `up` that has created xcp01, xwk01 in cluster x has not finished; run `.* up x`/);
    const mark = site.mark();
    assert.deepEqual((await shutDown(place, terminal)).done, ["xcp01", "xwk01"]);
    assert.deepEqual([running(), site.recordsSince(mark, "vm.halt").length], [[], 2]);
    assert.equal((await maintainHost({ ...place, host: "pve1" }, terminal)).ok, true);
    assert.match((await powerOn(place, terminal)).error ?? "", /maintenance of pve1; run `.* resume pve1.*` first$/);
    assert.deepEqual([(await resumeHost({ ...place, host: "pve1" }, terminal)).ok, running()], [true, []]);
    assert.deepEqual((await powerOn(place, terminal)).failed, []);
  });

  it("include a worker that a failed `up` has added", async () => {
    let addons: unknown;
    site.edit("x", (config) => {
      addons = config.addons;
      config.addons = {};
    });
    await site.succeed("up x --only");
    site.edit("x", (config) => Object.assign(config, { addons, workers: { wk: { count: 2 } } }));
    await failingUp();
    const host = vms().find(({ config }) => config.name === "xwk02")?.host ?? "";
    const { others, error } = await maintainHost({ ...place, host }, terminal);
    assert.deepEqual(others, []);
    assert.match(error ?? "", /^the `up` that has created xwk02 /);
    await cycle(all);
    site.edit("x", (config) => Object.assign(config, { addons: {} }));
    await site.succeed("up x --only");
  });

  it("do not depend on the file of another stack", async () => {
    const mars = { id: 104, release: "stable", network: { mode: "vlan" }, wokers: { wk: { count: 1 } } };
    writeFileSync(path("Pulumi.mars.yaml"), JSON.stringify({ config: { "orrery:cluster": mars } }));
    assert.deepEqual((await runCommand(site, 0, "shutdown", "x", "--yes", "--force", "--timeout", "90")).done, all);
    assert.deepEqual([(await powerOn({ ...place, clusters: ["x"] }, terminal)).done, running()], [all, all]);
    assert.match(lines[0] ?? "", /^warning: Pulumi.mars.yaml: .*wokers: unknown key/);
  });

  it("do not depend on their own file or the shared one", async () => {
    for (const stack of ["x", "shared"]) writeFileSync(path(`Pulumi.${stack}.yaml`), "config: [\n");
    const host = vms().find(({ config }) => config.name === "xwk02")?.host ?? "";
    const { done, error } = await maintainHost({ ...place, host }, terminal);
    assert.deepEqual([error, done.some(({ node }) => node === "xwk02")], [undefined, true]);
    assert.deepEqual((await resumeHost({ ...place, host }, terminal)).returned.includes("xwk02"), true);
    assert.match(lines.join("\n"), /^warning: Pulumi.shared.yaml: .*\nwarning: Pulumi.x.yaml: /m);
  });

  it("are found without any file or credentials of their stack", async () => {
    renameSync(path("Pulumi.x.yaml"), path("x.old"));
    const copies = readdirSync(path(".orrery/lab"), { recursive: true, withFileTypes: true }).filter(
      ({ name, parentPath }) => /^(Pulumi\.x\.yaml|talosconfig$)/.test(name) && !parentPath.includes("work/.orrery"),
    );
    assert.ok(copies.length >= 2);
    for (const { parentPath, name } of copies) rmSync(join(parentPath, name), { force: true });
    await cycle(all, ["x"]);
    assert.ok(lines.includes("warning: Pulumi.x.yaml does not exist, but its stack is deployed"), `${lines}`);
  });

  it("exclude copies of their VMs, and one that loses its power does not fail the shutdown", async () => {
    addVm(50_900, { name: "Copy-of-VM-xwk01" }, "stopped");
    addVm(50_901, { tags: ["orrery-shutdown", "talos", "worker", "x"] }, "stopped");
    await cycle(all, ["x"]);
    addNodeVm(50_901, { name: "xwk09" });
    site.changeWorld(({ parts }) => Object.assign(parts.proxmox?.vms[50_901] ?? {}, { isHung: true }));
    const { ok, lostPower } = await shutDown({ ...place, timeoutSeconds: 5 }, terminal);
    assert.deepEqual([ok, lostPower], [true, ["xwk09"]]);
    assert.match(lines.join("\n"), /^warning: xwk09 lost power/m);
    site.changeWorld(({ parts }) => [50_900, 50_901].map((vmId) => delete parts.proxmox?.vms[vmId]));
  });

  it("include a VM that the state lacks, and other VMs of Orrery prevent a success", async () => {
    addNodeVm(50_023, { name: "xwk03" });
    addNodeVm(60_021, { name: "ywk01", description: "worker of pool wk of cluster y" });
    addVm(100, { name: "own", description: "my Talos" });
    addVm(50_600, { name: "capi", description: "", tags: ["talos", "workers"] });
    const { done, failed } = await shutDown(place, terminal);
    const stray = "VM 60021 on pve3 is a node of cluster y, but no stack that can be read here has it";
    assert.deepEqual([done, failed], [[...all, "xwk03"], [{ node: "ywk01", error: `${stray}; stop it yourself` }]]);
    assert.deepEqual(running(), ["own", "capi", "ywk01"]);
    const { error } = await maintainHost({ ...place, host: "pve3" }, terminal);
    assert.equal(error, `${stray}; run \`maintain\` in its site, or migrate or stop it yourself\nnothing was changed`);
    site.changeWorld(({ parts }) => Object.assign(parts.proxmox?.vms[60_021] ?? {}, { status: "stopped" }));
    assert.equal((await maintainHost({ ...place, host: "pve3" }, terminal)).ok, true);
  });
});
