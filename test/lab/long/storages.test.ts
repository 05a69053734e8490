import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { ProxmoxState, VmState } from "../../../src/lab/proxmox/state.ts";
import type { FaultRule } from "../../../src/lab/world/faults.ts";
import { withPulumi } from "../support/automation.ts";
import { withPlainStack } from "../support/plain-stack.ts";
import { neverStopped, silent, TestSite } from "../support/site.ts";

describe("VMs on a stock host", () => {
  const site = new TestSite();
  const vmId = 102_021;
  const vm = () => site.world().parts.proxmox?.vms[vmId] ?? assert.fail();
  const byHand = (change: (vm: VmState, state: ProxmoxState) => unknown) =>
    site.changeWorld(({ parts: { proxmox = assert.fail() } }) => change(proxmox.vms[vmId] as VmState, proxmox));
  const setWorker = (settings: object) =>
    site.edit("luna", (config) => Object.assign((config.workers as { wk: object }).wk, settings));
  const up = async (flags = "") => (await site.succeed(`up luna --only${flags}`)).luna ?? assert.fail();
  const run = async (verb: string) =>
    (await site.run(`${verb} luna --only`, silent, { previewFirst: false })).stacks.at(-1) ?? assert.fail();
  const failure = async (verb = "up") => (await run(verb)).failure?.causes[0]?.message ?? "";
  const effects = async () => (await run("preview")).changes.map(({ effect }) => effect).join();

  let mark = 0;
  const actions = () =>
    site
      .recordsSince(mark)
      .flatMap(({ kind }) => (/^(node\.(drain|delete)|vm\.(shutdown|start))$/.test(kind) ? kind : []));
  const gatedRestart = ["node.drain", "vm.shutdown", "vm.start"];

  /** Returns the virtual seconds between the events of both VMs. The clock stands still until both requests can have arrived. */
  async function distance(verb: "up" | "destroy", call: Partial<FaultRule>, kind: string): Promise<number> {
    const faults: FaultRule[] = [{ ...call, kind: "meanwhile", happens: (clock) => void clock.hold(sleep(1000)) }];
    await withPlainStack(site.folder, "luna", { faults }, (stack) =>
      stack[verb]({ onEvent() {}, signal: neverStopped.engine }),
    );
    const [first, second] = site.recordsSince(mark, kind);
    return (Number(second?.atMs) - Number(first?.atMs)) / 1000;
  }

  before(async () => {
    site.edit("shared", (config) => {
      const storages = { nfs: { content: ["images"], shared: true }, "local-lvm": { content: ["images"] } };
      Object.assign((config.proxmox as { storages: object }).storages, storages);
    });
    site.edit("luna", (config) => {
      const pool = () => ({ count: 1, storage: "nfs", hosts: ["pve01"] });
      Object.assign(config, { controlPlanes: pool(), workers: { wk: pool() }, addons: {} });
    });
    await site.deploy("shared");
  });
  beforeEach(() => {
    mark = site.mark();
  });
  after(() => site.remove());

  const leftover = `nfs:${vmId}/vm-${vmId}-cloudinit.qcow2`;
  const blocked = `a leftover volume blocks the VM of lunawk01; unless another VM uses it, run \`pvesm free ${leftover}\` on pve01`;

  it("refuses `ha` on Proxmox VE 8 and names a leftover volume, before any VM exists", async () => {
    byHand((_, state) => Object.assign(state, { release: "8.4", volumes: { [leftover]: { sizeGiB: 0 } } }));
    setWorker({ ha: true });
    const old =
      "cannot enable `ha` for lunawk01, because it needs Proxmox VE 9, and the endpoint runs 8.4; remove `ha` from the stack file, or upgrade all hosts";
    for (const verb of ["preview", "up"]) assert.equal(await failure(verb), `${old}\n${blocked}`);
    assert.deepEqual(site.recordsSince(mark, "vm.create"), []);
    setWorker({ ha: false });
    byHand((_, state) => delete state.volumes);
  });

  it("creates one VM at a time on a storage, also with the engine alone", async () => {
    assert.ok((await distance("up", { operation: "check", token: "VmLegacy" }, "vm.create")) >= 6);
  });

  it("drains no node during a backup of its VM", async () => {
    byHand((vm) => Object.assign(vm, { lock: "backup" }));
    setWorker({ memoryMiB: 6144 });
    assert.match(await failure(), /^lunawk01 was not changed, because its VM is locked \(backup\); wait/);
    assert.deepEqual(actions(), []);
    byHand((vm) => delete vm.lock);
  });

  function moveDisk(storage: string, fileFormat: string): void {
    byHand(({ config, volumes }) => {
      Object.assign(config.disks[0], { datastoreId: storage, fileFormat });
      Object.assign(volumes.scsi0 ?? {}, { storage });
    });
    setWorker({ storage });
  }

  it("replaces no node whose VM has a snapshot", async () => {
    byHand((vm) => Object.assign(vm, { snapshots: ["before"] }));
    await assert.rejects(site.replace("luna", "lunawk01"), /delete its system disk .* `qm delsnapshot 102021 before`/);
    assert.deepEqual([actions(), vm().status], [[], "running"]);
    byHand((vm) => delete vm.snapshots);
  });

  for (const [storage, format] of [
    ["local-lvm", "raw"],
    ["nfs", "qcow2"],
  ] as const) {
    it(`moves a node to ${storage} with one restart, and settles`, async () => {
      moveDisk(storage, format);
      await site.refresh("luna");
      await up();
      assert.deepEqual(
        Object.values(vm().volumes).map((volume) => volume.storage),
        [storage, storage, storage],
      );
      assert.deepEqual([(await up()).changes, actions()], [[], gatedRestart]);
    });
  }

  it("finishes a move that has left the VM off, with the engine alone", async () => {
    const plainUp = async () =>
      (await withPulumi(site, "luna", async (stack, options) => void (await stack.up(options)))).join();
    moveDisk("local-lvm", "raw");
    await site.refresh("luna");
    const faults: FaultRule[] = [{ operation: "POST /nodes/{node}/qemu/{vmid}/config", kind: "error" }];
    await site.run("up luna --only", silent, { faults });
    assert.equal(vm().status, "stopped");
    assert.match(await plainUp(), /off after an unfinished move to another storage; run `.*pulumi refresh -s luna`/);
    await site.refresh("luna");
    assert.equal(await plainUp(), "");
    assert.deepEqual(
      [vm().status, vm().volumes.efidisk0?.storage, vm().volumes.ide2?.storage],
      ["running", "local-lvm", "local-lvm"],
    );
    moveDisk("nfs", "raw");
    await up(" --refresh");
  });

  it("keeps a disk that was attached by hand when something else changes", async () => {
    byHand(({ config, volumes }) => {
      config.disks.push({ interface: "scsi1", datastoreId: "local-lvm", size: 500 });
      volumes.scsi1 = { storage: "local-lvm", sizeGiB: 500 };
      config.tabletDevice = false;
    });
    setWorker({ tags: ["new"] });
    await up();
    assert.deepEqual([vm().volumes.scsi1?.sizeGiB, actions()], [500, []]);
  });

  it("drains a node before the provider reverts the manual change that the last update has read", async () => {
    await site.withEngine("luna", async (stack, options) => void (await stack.up(options)));
    assert.deepEqual([vm().config.tabletDevice, actions()], [true, gatedRestart]);
  });

  it("changes no disk until the stack file names the one that was attached by hand", async () => {
    setWorker({ diskGiB: 100 });
    const named = /scsi1 \(local-lvm:vm-102021-disk-\d, 500 GiB\), .* add \{ sizeGiB: 500, storage: local-lvm \}/;
    assert.match(await effects(), named);
    assert.match(await failure(), named);
    byHand(({ volumes }) => Object.assign(volumes.scsi0 ?? {}, { sizeGiB: 100 }));
    await up(" --refresh");
    assert.deepEqual([vm().volumes.scsi1?.sizeGiB, actions()], [500, []]);
    setWorker({ diskGiB: 120, dataDisksGiB: [{ sizeGiB: 500, storage: "local-lvm" }] });
    await up();
    // The disk gets the option `aio`.
    assert.deepEqual([vm().volumes.scsi0?.sizeGiB, vm().volumes.scsi1?.sizeGiB, actions()], [120, 500, gatedRestart]);
  });

  it("keeps a removed node in its cluster while its VM is locked, and names the volumes that its deletion leaves", async () => {
    byHand((vm) => Object.assign(vm, { lock: "snapshot" }));
    setWorker({ count: 0 });
    byHand(({ volumes }) => Object.assign(volumes, { sata0: { storage: "local-lvm", sizeGiB: 9 } }));
    assert.match(await failure(), /the removal of lunawk01 would delete sata0 .* attached by hand/);
    assert.deepEqual(actions(), []);
    byHand(({ volumes }) => {
      Object.assign(volumes, { unused0: volumes.sata0 });
      delete volumes.sata0;
    });
    assert.match(await failure(), /would delete the detached disk unused0 .* added by hand; remove it/);
    byHand(({ volumes }) => delete volumes.unused0);
    assert.match(await failure(), /cannot delete lunawk01, because its VM is locked \(snapshot\)/);
    assert.deepEqual(
      actions().filter((kind) => kind === "node.delete"),
      [],
    );
    byHand((vm, state) => {
      // Proxmox VE deletes a hibernated VM.
      vm.lock = "suspended";
      state.storageLocks = { nfs: Number.MAX_SAFE_INTEGER };
    });
    assert.match((await up()).warnings.join(), new RegExp(`all volumes of lunawk01; .* pvesm free ${leftover}`));
  });

  it("names a leftover volume that the token cannot list", async () => {
    byHand((_, state) => Object.assign(state, { storageLocks: {}, tokenPool: "orrery" }));
    setWorker({ count: 1 });
    const { warnings } = await run("up");
    assert.ok(warnings.includes(blocked), warnings.join());
    byHand((_, state) => Object.assign(state, { volumes: {}, tokenPool: undefined }));
    await up();
  });

  it("deletes one VM at a time on a storage", async () => {
    const call = { operation: "GET /nodes/{node}/qemu/{vmid}/status/current" };
    assert.ok((await distance("destroy", call, "vm.delete")) >= 5);
  });
});
