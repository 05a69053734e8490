import assert from "node:assert/strict";
import { parse } from "yaml";
import type { VmState } from "../../../src/lab/proxmox/state.ts";
import { foreign, startForeignCluster } from "../support/foreign-cluster.ts";
import { changesOf, importOf } from "../support/import.ts";
import { TestSite } from "../support/site.ts";

describe("an imported VM", () => {
  const site = new TestSite(["shared"]);
  const vm = () => site.world().parts.proxmox?.vms[foreign.vmId] ?? assert.fail("the VM is gone");
  const byHand = (change: (vm: VmState) => void) =>
    site.changeWorld(({ parts }) => change(parts.proxmox?.vms[foreign.vmId] ?? assert.fail("the VM is gone")));
  const describeAs = (settings: object) =>
    site.edit("home", ({ overrides }) => Object.assign((overrides as { homecp01: object }).homecp01, settings));

  let talosconfig: string;
  const importHome = () => importOf(site, "home", { talosconfig, nodes: ["192.168.1.50"] });

  before(async () => {
    await site.deploy("shared");
    talosconfig = await startForeignCluster(site);
    byHand((vm) => {
      // What the provider reads after a `qm create` without `--scsihw` and `--ostype`.
      Object.assign(vm.config, { scsiHardware: undefined, operatingSystem: { type: "" } });
      Object.assign(vm.config.cpu, { sockets: 2, cores: 1 });
      vm.config.disks.push({ ...vm.config.disks[0], interface: "virtio1", size: 50 });
      vm.volumes.virtio1 = { storage: "rbd-vm", sizeGiB: 50 };
      vm.plugged = { scsi1: "rbd-vm:vm-9999-pvc-first" };
    });
    site.changeWorld(({ parts }) => Object.assign(parts.proxmox ?? assert.fail(), { tokenPool: "orrery" }));
  });
  after(() => site.remove());

  it("must be in the token's pool before anything is written", async () => {
    await assert.rejects(
      importHome(),
      /outside the resource pool orrery: 800\n +fix: pveum pool modify orrery --vms 800/,
    );
    assert.deepEqual(
      site.files().filter((file) => /home\.(yaml|json)$/.test(file)),
      [],
    );
    byHand((vm) => Object.assign(vm.config, { poolId: "orrery" }));
    await importHome();
  });

  it("is described with the cores of all its sockets", () => {
    const { cores, sockets } = parse(site.read("Pulumi.home.yaml")).config["orrery:cluster"].overrides.homecp01;
    assert.deepEqual({ cores, sockets }, { cores: 2, sockets: 2 });
  });

  it("keeps the defaults of Proxmox VE, and the volumes that pods have attached since the import", async () => {
    const plugged = { scsi2: "rbd-vm:vm-9999-pvc-second" };
    byHand((vm) => Object.assign(vm, { plugged }));
    await site.succeed("up home --only --refresh");
    const { scsiHardware, operatingSystem, disks } = vm().config;
    assert.deepEqual([scsiHardware, operatingSystem.type, disks.length, vm().plugged], ["lsi", "other", 2, plugged]);
    assert.deepEqual(changesOf((await site.succeed("preview home --only --refresh")).home), []);
  });

  it("can be changed after a disk was removed by hand", async () => {
    byHand((vm) => {
      vm.config.disks.pop();
      delete vm.volumes.virtio1;
    });
    await site.refresh("home");
    const { stacks } = await site.run("preview home --only");
    assert.match(JSON.stringify(stacks[0]?.failure), /ctrl-00 has lost a disk, .* up home`, which corrects the state/);
    describeAs({ dataDisksGiB: undefined, cores: 4 });
    await site.succeed("up home --only");
    const { cpu, disks } = vm().config;
    assert.deepEqual([cpu.sockets, cpu.cores, disks.length, Object.keys(vm().plugged ?? {})], [2, 2, 1, ["scsi2"]]);
  });
});
