import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { maintainHost, resumeHost } from "../../../src/features/hosts/cli/maintenance.ts";
import { powerOn, shutDown } from "../../../src/features/hosts/cli/power.ts";
import { rebootNodes } from "../../../src/features/hosts/cli/reboot.ts";
import { silent, TestSite } from "../support/site.ts";

describe("hosts that fail, are maintained or lose power in the lab", () => {
  const site = new TestSite([]);
  const { signal } = new AbortController();
  const options = { display: () => silent, stop: { run: signal, engine: signal } };
  const context = { options, log: () => {} };
  const place = { lab: true, folder: site.folder };
  before(async () => {
    cpSync(join(import.meta.dirname, "../cases", "ha-moved-vm"), site.folder, { recursive: true });
    site.edit("x", (config) => Object.assign(config, { rollout: { healthTimeoutSeconds: 200 } }));
    await site.deploy("x");
  });
  after(() => site.remove());

  const proxmox = () => site.world().parts.proxmox ?? assert.fail();
  const places = () =>
    Object.values(proxmox().vms).map(({ config, host, status }) => `${config.name} ${host} ${status}`);
  const spread = ["xcp01 pve1 running", "xcp02 pve2 running", "xcp03 pve3 running"];
  const events = (mark: number, kinds = /^(vm\.(migrate|start|shutdown|stop|config)|node\.(drain|uncordon))$/) =>
    site.recordsSince(mark).flatMap(({ kind, subject }) => (kinds.test(kind) ? `${kind} ${subject}` : []));
  /** Runs an `up` that can skip the stack, and returns its warnings. */
  async function up(flags = ""): Promise<string> {
    const { ok, stacks } = await site.run(`up x --only ${flags}`.trim(), silent, { skipUpToDate: true });
    assert.ok(ok, JSON.stringify(stacks[0]?.failure));
    return stacks[0]?.warnings.filter((text) => !text.startsWith("add-on ")).join("\n") ?? "";
  }
  async function failure(): Promise<string> {
    return JSON.stringify((await site.run("up x --only", silent, { previewFirst: false })).stacks[0]?.failure);
  }
  const setWorkers = (wk: object) => site.edit("x", (config) => Object.assign(config, { workers: { wk } }));

  it("finds moved VMs, moves nothing to an offline host, and moves the control plane back later", async () => {
    site.changeWorld(({ parts }) => {
      for (const vm of Object.values(parts.proxmox?.vms ?? {})) if (vm.host === "pve1") vm.host = "pve2";
      Object.assign(parts.proxmox ?? {}, { offlineHosts: ["pve1"] });
    });
    const { rebooted } = await rebootNodes({ ...place, cluster: "x", nodes: [], host: "pve2" }, options, () => {});
    assert.deepEqual(rebooted.sort(), ["xcp01", "xcp02", "xwk01"]);
    const mark = site.mark();
    assert.equal(
      await up("--refresh"),
      "host pve1 is offline, so `up` leaves the VM of xcp01 on pve2; a later `up` moves it to pve1",
    );
    assert.deepEqual(events(mark), []);
    setWorkers({ suffixes: [21, 24] });
    assert.match(await failure(), /cannot create the VM of xwk04, because host pve1 is offline/);
    setWorkers({ count: 1 });
    site.changeWorld(({ parts }) => Object.assign(parts.proxmox ?? {}, { offlineHosts: [] }));
    await up();
    assert.deepEqual(places(), [...spread, "xwk01 pve2 running"]);
  });

  it("adds control planes to high availability, with a rule that keeps them apart", async () => {
    site.edit("x", (config) => {
      config.controlPlanes = { count: 3, ha: true, startup: { order: 2 }, tags: ["prod"] };
    });
    const mark = site.mark();
    const faults = [{ provider: "proxmox", operation: "POST /cluster/ha/rules", kind: "lost" as const }];
    await site.run("up x --only", silent, { faults });
    await up();
    const { resources = {}, rules = {} } = proxmox().ha ?? {};
    const ids = ["vm:50011", "vm:50012", "vm:50013"];
    assert.deepEqual(Object.keys(resources).sort(), ids);
    assert.deepEqual([rules["orrery-x_apart"]?.affinity, rules["orrery-x_apart"]?.resources], ["negative", ids]);
    assert.deepEqual(events(mark, /^(vm\.shutdown|node\.drain)$/), []);
  });

  it("empties a host, and `up` does not undo that, not even after a refresh", async () => {
    const mark = site.mark();
    const planned = await maintainHost({ ...place, host: "pve2", dryRun: true }, context);
    const refused = await maintainHost({ ...place, host: "pve2", confirm: async () => false }, context);
    assert.deepEqual([planned.error, refused.ok, events(mark)], [undefined, false, []]);
    const { done, error } = await maintainHost({ ...place, host: "pve2" }, context);
    assert.deepEqual([error, done], [undefined, planned.plan.toReversed()]);
    const emptied = ["xcp01 pve1 running", "xcp02 pve2 stopped", "xcp03 pve3 running", "xwk01 pve1 running"];
    assert.deepEqual(places(), emptied);
    const since = site.mark();
    assert.match(
      await up("--refresh"),
      /^host pve2 is in maintenance, so `up` leaves the VMs of xcp02, xwk01 unchanged/,
    );
    setWorkers({ count: 1, cores: 6 });
    assert.match(await failure(), /xwk01 was not changed: host pve2 is in maintenance; run `.* resume pve2` first/);
    setWorkers({ count: 1 });
    assert.deepEqual([places(), events(since), site.recordsSince(since, "node.configure")], [emptied, [], []]);

    const { returned } = await resumeHost({ ...place, host: "pve2" }, context);
    assert.deepEqual(
      [returned, places()],
      [
        ["xcp02", "xwk01"],
        [...spread, "xwk01 pve2 running"],
      ],
    );
    const resumed = site.mark();
    assert.match(await up(), /xwk01 was moved from pve1 to pve2/);
    assert.equal(await up("--refresh"), "");
    assert.deepEqual(events(resumed, /^(vm\.(migrate|shutdown)|node\.configure)$/), []);
  });

  it("stops and starts the fleet, and then drains a node that the state has as off", async () => {
    const all = ["xcp01", "xcp02", "xcp03", "xwk01"];
    assert.deepEqual(await shutDown(place, context), { ok: true, done: all, failed: [] });
    const mark = site.mark();
    await site.withEngine("x", async (stack, given, messages) => {
      const vms = (stack.opened.deployment?.resources ?? []).filter(({ type }) => type.endsWith(":VmLegacy"));
      await stack.refresh(
        vms.map(({ urn }) => urn),
        given,
      );
      await stack.up(given);
      assert.match(JSON.stringify(messages), /cluster x was shut down, so `up` leaves the VMs of xcp01, .* off/);
    });
    assert.deepEqual(events(mark), []);
    assert.deepEqual(await powerOn(place, context), { ok: true, done: all, failed: [] });
    setWorkers({ count: 1, cores: 6 });
    const started = site.mark();
    await up();
    assert.deepEqual(events(started, /^(vm\.shutdown|node\.drain)$/), ["node.drain xwk01", "vm.shutdown vm/50021"]);
  });

  it("restarts a VM through the gate whose change has stayed pending", async () => {
    setWorkers({ count: 1, cores: 8 });
    const operation = "POST /nodes/{node}/qemu/{vmid}/status/shutdown";
    const faults = [{ provider: "proxmox", operation, kind: "error" as const }];
    assert.equal((await site.run("up x --only", silent, { faults })).ok, false);
    const cores = () => site.world().parts.talos?.machines["vm/50021"]?.hardware.cores;
    const mark = site.mark();
    const { x } = await site.succeed("preview x --only");
    assert.match(
      x?.warnings.join() ?? "",
      /the VM of xwk01 has pending changes \(cores\): `up` drains and restarts it/,
    );
    assert.deepEqual([cores(), events(mark)], [6, []]);
    await up();
    const restart = ["node.drain xwk01", "vm.shutdown vm/50021", "vm.start vm/50021", "node.uncordon xwk01"];
    assert.deepEqual([cores(), events(mark)], [8, restart]);
  });
});
