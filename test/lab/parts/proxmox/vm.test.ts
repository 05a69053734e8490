import assert from "node:assert/strict";
import type { Properties } from "../../../../src/lab/protocol/properties.ts";
import { runningMemoryMiB } from "../../../../src/lab/proxmox/vm-config.ts";
import {
  ignoreSpeed,
  newDataCenter,
  partialState,
  type TestDataCenter,
  talosIso,
  tokens,
  vmArgs,
} from "./data-center.ts";

async function dataCenterWithIso(...args: Parameters<typeof newDataCenter>): Promise<TestDataCenter> {
  const dataCenter = newDataCenter(...args);
  await dataCenter.create(tokens.download, talosIso);
  return dataCenter;
}

describe("virtual machines of the lab", () => {
  it("are created and started with their configured hardware", async () => {
    const dataCenter = await dataCenterWithIso();
    const { id, outputs } = await dataCenter.create(tokens.vm, vmArgs(102_011));
    assert.equal(id, "102011");
    assert.equal(outputs.started, true);
    assert.deepEqual(dataCenter.hardware.get("vm/102011"), {
      key: "vm/102011",
      uuid: dataCenter.dataCenter.state.vms[102_011].identity.uuid,
      cores: 2,
      memoryMiB: 4096,
      devices: [],
      disks: [
        {
          name: "sda",
          sizeGiB: 40,
          busPath: "/pci0000:00/0000:00:05.0/0000:01:01.0/virtio2/host2/target2:0:0/2:0:0:0",
        },
      ],
      addresses: ["fd00:102::11", "10.102.0.11"],
      bootImage: {
        talosVersion: "v1.11.5",
        schematic: "c9078f9419961640c712a8bf2bb9174933dfcf1da383fd8ea2b7dc21493f8bac",
        platform: "nocloud",
      },
    });
  });

  it("need six requests each to be created", async () => {
    const dataCenter = await dataCenterWithIso();
    const before = dataCenter.calls();
    await dataCenter.create(tokens.vm, vmArgs(102_011));
    const made = Object.entries(dataCenter.calls()).filter(([route, count]) => count !== before[route]);
    assert.deepEqual(Object.fromEntries(made), {
      "POST /nodes/{node}/qemu": 1,
      "POST /nodes/{node}/qemu/{vmid}/status/start": 1,
      "GET /cluster/resources": 1,
      "GET /nodes/{node}/qemu/{vmid}/config": 1,
      "GET /nodes/{node}/qemu/{vmid}/status/current": 2,
    });
  });

  // 6.5 kB with the provider 8.6.0.
  it("need about as much space in the state as with the real provider", async () => {
    const dataCenter = await dataCenterWithIso();
    const { inputs, outputs } = await dataCenter.create(tokens.vm, vmArgs(102_011));
    assert.equal(outputs.scsiHardware, "virtio-scsi-pci");
    assert.equal(outputs.timeoutCreate, 1800);
    const bytes = JSON.stringify({ inputs, outputs }).length;
    assert.ok(bytes > 5500 && bytes < 7000, `${bytes} bytes`);
  });

  it("have no differences if the speed limits are ignored", async () => {
    const dataCenter = await dataCenterWithIso();
    const state = await dataCenter.create(tokens.vm, vmArgs(102_011));
    assert.deepEqual(await dataCenter.diff(tokens.vm, state, vmArgs(102_011), ignoreSpeed), {
      changed: [],
      replaces: [],
    });
    const read = await dataCenter.provider.resources[tokens.vm]?.read(state.id, state.inputs, state.outputs, {
      urn: "",
      timeoutSeconds: 0,
    });
    assert.deepEqual(read?.outputs, state.outputs);
    const refreshed = { ...state, inputs: read?.inputs ?? {} };
    assert.deepEqual((await dataCenter.diff(tokens.vm, refreshed, vmArgs(102_011), ignoreSpeed)).changed, []);
  });

  it("always differ in the speed limits of their disks, unless they are ignored for each disk", async () => {
    const dataCenter = await dataCenterWithIso();
    const state = await dataCenter.create(tokens.vm, vmArgs(102_011));
    assert.deepEqual((await dataCenter.diff(tokens.vm, state, vmArgs(102_011))).changed, ["disks"]);
    assert.deepEqual((await dataCenter.diff(tokens.vm, state, vmArgs(102_011), ["disks[*].speed"])).changed, ["disks"]);
  });

  // Provider v0.112.0: `disk`, `pool_id` and `tags` are optional and computed.
  for (const [name, value] of Object.entries({ disks: [], poolId: undefined, tags: undefined })) {
    it(`keep their ${name} if the inputs have none`, async () => {
      const dataCenter = await dataCenterWithIso();
      dataCenter.dataCenter.state.pools.push("talos");
      const state = await dataCenter.create(tokens.vm, vmArgs(102_011, { poolId: "talos" }));
      const changed = vmArgs(102_011, { poolId: "talos", [name]: value });
      assert.deepEqual((await dataCenter.diff(tokens.vm, state, changed, ignoreSpeed)).changed, []);
      const { outputs } = await dataCenter.update(tokens.vm, state, { ...changed, description: "x" });
      assert.deepEqual(outputs[name], state.outputs[name]);
    });
  }

  it("apply cores and memory only after a power cycle", async () => {
    const dataCenter = await dataCenterWithIso();
    const state = await dataCenter.create(tokens.vm, vmArgs(102_011));
    const changed = vmArgs(102_011, { cpu: { cores: 4, type: "host" }, memory: { dedicated: 8192 } });
    assert.deepEqual(await dataCenter.diff(tokens.vm, state, changed, ignoreSpeed), {
      changed: ["cpu", "memory"],
      replaces: [],
    });
    const updated = await dataCenter.update(tokens.vm, state, changed);
    assert.equal((updated.outputs.cpu as { cores: number }).cores, 4);
    const vm = dataCenter.dataCenter.state.vms[102_011];
    assert.ok(vm);
    assert.equal(runningMemoryMiB(vm), 4096);
    assert.deepEqual(dataCenter.power, ["on vm/102011"]);
    await dataCenter.vms.stop(102_011);
    await dataCenter.vms.start(102_011);
    assert.equal(runningMemoryMiB(vm), 8192);
    assert.equal(dataCenter.hardware.get("vm/102011")?.cores, 4);
  });

  // Provider v0.112.0 (`vmUpdate`): `rebootRequired` is set for hardware, the agent, the boot order and a watchdog, and
  // not for network devices.
  const changes: [change: Properties, restarts: boolean][] = [
    [{ cpu: { cores: 4, type: "host" } }, true],
    [{ agent: { enabled: true } }, true],
    [{ bootOrders: ["ide0"] }, true],
    [{ watchdog: { enabled: true, action: "reset" } }, true],
    [{ networkDevices: [{ bridge: "vmbr0", macAddress: "bc:24:11:00:00:11", vlanId: 102 }] }, false],
    [{ tags: ["talos"] }, false],
  ];
  for (const [change, restarts] of changes) {
    it(`${restarts ? "restart" : "keep running"} if ${Object.keys(change)} change and the provider can restart them`, async () => {
      const dataCenter = await dataCenterWithIso();
      const state = await dataCenter.create(tokens.vm, vmArgs(102_011, { rebootAfterUpdate: true }));
      await dataCenter.update(tokens.vm, state, vmArgs(102_011, { rebootAfterUpdate: true, ...change }));
      assert.equal(dataCenter.power.includes("off vm/102011"), restarts);
    });
  }

  it("enlarge their disks in place and never shrink them", async () => {
    const dataCenter = await dataCenterWithIso();
    const state = await dataCenter.create(tokens.vm, vmArgs(102_011));
    const disk = (size: number) => ({
      disks: [{ interface: "scsi0", datastoreId: "rbd-vm", size, fileFormat: "raw" }],
    });
    const grown = await dataCenter.update(tokens.vm, state, vmArgs(102_011, disk(60)));
    assert.equal(dataCenter.dataCenter.state.vms[102_011]?.volumes.scsi0?.sizeGiB, 60);
    await assert.rejects(dataCenter.update(tokens.vm, grown, vmArgs(102_011, disk(20))), {
      message: "Cannot shrink resize vm:scsi0 in VM 102011, it is not supported!",
    });
  });

  // Provider v0.112.0, `vmUpdate`: the next update only resizes the disks.
  it("enlarge no disks while other changes wait for a power cycle, and do so in the next run", async () => {
    const dataCenter = await dataCenterWithIso();
    const state = await dataCenter.create(tokens.vm, vmArgs(102_011));
    const disks = [{ interface: "scsi0", datastoreId: "rbd-vm", size: 60, fileFormat: "raw" }];
    const changed = vmArgs(102_011, { memory: { dedicated: 8192 }, disks });
    await assert.rejects(dataCenter.update(tokens.vm, state, changed), /^Error: cannot resize disks while the VM is/);
    await dataCenter.update(tokens.vm, state, changed);
    assert.equal(dataCenter.dataCenter.state.vms[102_011]?.volumes.scsi0?.sizeGiB, 60);
  });

  it("reject another cloud-init drive while they run", async () => {
    const dataCenter = await dataCenterWithIso();
    const state = await dataCenter.create(tokens.vm, vmArgs(102_011));
    const initialization = { ...(vmArgs(102_011).initialization as object), interface: "scsi1" };
    await assert.rejects(
      dataCenter.update(tokens.vm, state, vmArgs(102_011, { initialization })),
      /cannot move the Cloud-Init drive while the VM is running/,
    );
  });

  it("reject a TPM while they run", async () => {
    const dataCenter = await dataCenterWithIso();
    const state = await dataCenter.create(tokens.vm, vmArgs(102_011, { rebootAfterUpdate: false }));
    const tpmState = { datastoreId: "rbd-vm", version: "v2.0" };
    await assert.rejects(
      dataCenter.update(tokens.vm, state, vmArgs(102_011, { rebootAfterUpdate: false, tpmState })),
      /^Error: cannot add, remove, or update the TPM device while the VM is running because/,
    );
  });

  it("lose their network briefly if their network card changes, but not otherwise", async () => {
    const dataCenter = await dataCenterWithIso();
    const devices = (more: object) => [{ bridge: "vmbr0", macAddress: "BC:24:11:00:00:11", ...more }];
    const state = await dataCenter.create(tokens.vm, vmArgs(102_011, { networkDevices: devices({}) }));
    const cuts = () => dataCenter.power.filter((line) => line === "disconnect vm/102011").length;
    await dataCenter.update(tokens.vm, state, vmArgs(102_011, { networkDevices: devices({}), description: "other" }));
    assert.equal(cuts(), 0);
    let expected = 0;
    for (const change of [{ mtu: 1400 }, { mtu: 1400, vlanId: 7 }, { mtu: 1400, vlanId: 7, firewall: true }]) {
      await dataCenter.update(tokens.vm, state, vmArgs(102_011, { networkDevices: devices(change) }));
      expected += 1;
      assert.equal(cuts(), expected, JSON.stringify(change));
    }
  });

  it("are replaced for another ID, and for another host unless they can migrate", async () => {
    const dataCenter = await dataCenterWithIso();
    const state = await dataCenter.create(tokens.vm, vmArgs(102_011));
    const diff = (changes: Record<string, unknown>) =>
      dataCenter.diff(tokens.vm, state, vmArgs(102_011, changes), ignoreSpeed);
    assert.deepEqual((await diff({ vmId: 102_012 })).replaces, ["vmId"]);
    assert.deepEqual((await diff({ nodeName: "pve02" })).replaces, []);
    assert.deepEqual((await diff({ nodeName: "pve02", migrate: false })).replaces, ["nodeName"]);
    await dataCenter.update(tokens.vm, state, vmArgs(102_011, { nodeName: "pve02" }));
    assert.equal(dataCenter.dataCenter.state.vms[102_011]?.host, "pve02");
  });

  it("are not found on the host in the state after another tool has moved them, until they are read", async () => {
    const dataCenter = await dataCenterWithIso();
    const vm = await dataCenter.create(tokens.vm, vmArgs(102_011));
    await dataCenter.vms.migrate(102_011, "pve02");
    const news = { ...vmArgs(102_011), description: "moved" };
    const missing = /Configuration file 'nodes\/pve01\/qemu-server\/102011.conf' does not exist/;
    await assert.rejects(dataCenter.update(tokens.vm, vm, news), missing);
    await assert.rejects(dataCenter.remove(tokens.vm, vm), missing);
    const moved = await dataCenter.read(tokens.vm, vm.id, vm.inputs);
    assert.ok(moved);
    await dataCenter.update(tokens.vm, { ...vm, ...moved }, { ...news, nodeName: "pve02" });
  });

  it("cannot migrate with an image on a local storage in their drive", async () => {
    const dataCenter = newDataCenter();
    await dataCenter.create(tokens.download, { ...talosIso, datastoreId: "local" });
    const args = (changes: object) =>
      vmArgs(102_011, { cdrom: { interface: "ide0", fileId: "local:iso/talos.iso" }, ...changes });
    const state = await dataCenter.create(tokens.vm, args({}));
    await assert.rejects(
      dataCenter.update(tokens.vm, state, args({ nodeName: "pve02" })),
      /: can't migrate local disk 'local:iso\/talos\.iso': local cdrom image$/,
    );
  });

  it("are not replaced if a TPM is added", async () => {
    const dataCenter = await dataCenterWithIso();
    const state = await dataCenter.create(tokens.vm, vmArgs(102_011));
    const args = vmArgs(102_011, { tpmState: { datastoreId: "rbd-vm", version: "v2.0" } });
    assert.deepEqual(await dataCenter.diff(tokens.vm, state, args, ignoreSpeed), {
      changed: ["tpmState"],
      replaces: [],
    });
  });

  it("take over another VM that has their ID on the same host", async () => {
    const dataCenter = await dataCenterWithIso();
    await dataCenter.create(tokens.vm, { ...vmArgs(102_011), name: "foreign" });
    const { outputs } = await dataCenter.create(tokens.vm, vmArgs(102_011));
    assert.equal(outputs.name, "foreign");
  });

  it("are rejected if their ID is used on another host", async () => {
    const dataCenter = await dataCenterWithIso();
    await dataCenter.create(tokens.vm, vmArgs(102_011));
    await assert.rejects(
      dataCenter.create(tokens.vm, { ...vmArgs(102_011), nodeName: "pve02" }),
      /unable to create VM 102011 - VM 102011 already exists on node 'pve01'/,
    );
  });

  const doNotStart: [string, Record<string, unknown>, RegExp][] = [
    ["with a missing bridge", { networkDevices: [{ bridge: "vnet102" }] }, /bridge 'vnet102' does not exist/],
    [
      "without enough memory on the host",
      { memory: { dedicated: 65_536 } },
      /Cannot allocate memory \(65536 MiB wanted, 32768 MiB free on pve01\)/,
    ],
    ["with a missing PCI mapping", { hostpcis: [{ device: "hostpci0", mapping: "gpu" }] }, /pci 'gpu' not found/],
    ["with a missing USB mapping", { usbs: [{ mapping: "zigbee" }] }, /USB device mapping not found for 'zigbee'/],
    // The provider v0.112.0 does not check this.
    ["with ide3 on q35", { cdrom: { interface: "ide3", fileId: "resources:iso/talos.iso" } }, /ide3: machine type q35/],
    ["with more cores than the host has threads", { cpu: { cores: 32 } }, /MAX 16 vcpus allowed per VM on this node/],
  ];
  for (const [title, changes, message] of doNotStart) {
    it(`${title} stay stopped, and start in the next run`, async () => {
      const dataCenter = await dataCenterWithIso();
      const failed = await partialState(dataCenter.create(tokens.vm, vmArgs(102_011, changes)));
      assert.match(failed.message, message);
      assert.equal(failed.state.id, "102011");
      assert.equal(failed.state.outputs.started, false);
      assert.deepEqual(dataCenter.power, []);
      const kept = { ...failed.state, inputs: dataCenter.check(tokens.vm, vmArgs(102_011, changes)).inputs };
      const updated = await dataCenter.update(tokens.vm, kept, vmArgs(102_011));
      assert.equal(updated.outputs.started, true);
    });
  }

  const notCreated: [string, Record<string, unknown>, RegExp][] = [
    [
      "storage",
      { disks: [{ interface: "scsi0", datastoreId: "nfs", fileFormat: "raw" }] },
      /storage 'nfs' does not exist/,
    ],
    [
      "content type",
      { disks: [{ interface: "scsi0", datastoreId: "resources", fileFormat: "raw" }] },
      /does not support content-type 'images'/,
    ],
    [
      "free space",
      { disks: [{ interface: "scsi0", datastoreId: "rbd-vm", size: 2000, fileFormat: "raw" }] },
      /has not enough free space: 2000 GiB needed, 1000 GiB free/,
    ],
    ["host", { nodeName: "pve09" }, /hostname lookup 'pve09' failed/],
    [
      "boot image",
      { cdrom: { interface: "ide0", fileId: "resources:iso/other.iso" } },
      /volume 'resources:iso\/other.iso' does not exist/,
    ],
    ["pool", { poolId: "luna" }, /pool 'luna' does not exist/],
  ];
  for (const [what, changes, message] of notCreated) {
    it(`are not created without their ${what}`, async () => {
      const dataCenter = await dataCenterWithIso();
      await assert.rejects(dataCenter.create(tokens.vm, vmArgs(102_011, changes)), message);
      assert.deepEqual(dataCenter.dataCenter.state.vms, {});
    });
  }

  it("start although another running VM has their address or MAC address", async () => {
    const dataCenter = await dataCenterWithIso();
    await dataCenter.create(tokens.vm, vmArgs(102_011));
    await dataCenter.create(tokens.vm, vmArgs(102_012, { initialization: vmArgs(102_011).initialization }));
    await dataCenter.create(tokens.vm, vmArgs(102_013, { networkDevices: [{ macAddress: "BC:24:11:00:00:11" }] }));
    const { state, world } = dataCenter.dataCenter;
    assert.deepEqual(
      Object.values(state.vms).map(({ status }) => status),
      ["running", "running", "running"],
    );
    assert.deepEqual(
      world.state.records.flatMap(({ kind, details }) => (kind === "vm.conflict" ? details : [])),
      [
        { address: "fd00:102::11", other: 102_011 },
        { address: "bc:24:11:00:00:11", other: 102_011 },
      ],
    );
  });

  it("are already converted to a template when an update fails because a disk would shrink", async () => {
    const dataCenter = await dataCenterWithIso();
    const state = await dataCenter.create(tokens.vm, vmArgs(102_011));
    const disks = [{ interface: "scsi0", datastoreId: "rbd-vm", size: 1, fileFormat: "raw" }];
    const template = vmArgs(102_011, { name: "other", template: true, started: false, disks });
    await assert.rejects(dataCenter.update(tokens.vm, state, template), /Cannot shrink/);
    const { config, status } = dataCenter.dataCenter.state.vms[102_011];
    assert.deepEqual([config.name, config.template, status], ["other", true, "stopped"]);
  });

  it("continue to run after their ISO was deleted, but do not start again", async () => {
    const dataCenter = newDataCenter();
    const iso = await dataCenter.create(tokens.download, talosIso);
    await dataCenter.create(tokens.vm, vmArgs(102_011));
    await dataCenter.remove(tokens.download, iso);
    await dataCenter.vms.stop(102_011);
    await assert.rejects(dataCenter.vms.start(102_011), /volume 'resources:iso\/talos.iso' does not exist/);
  });

  it("cannot share a PCI device", async () => {
    const dataCenter = await dataCenterWithIso();
    await dataCenter.create(tokens.pci, {
      name: "gpu",
      maps: [{ id: "8086:46a6", node: "pve01", path: "0000:00:02.0" }],
    });
    const hostpcis = [{ device: "hostpci0", mapping: "gpu", pcie: true }];
    await dataCenter.create(tokens.vm, vmArgs(102_011, { hostpcis }));
    const second = await partialState(dataCenter.create(tokens.vm, vmArgs(102_012, { hostpcis })));
    assert.match(second.message, /PCI device '0000:00:02.0' already in use by VMID '102011'/);
    const elsewhere = await partialState(
      dataCenter.create(tokens.vm, vmArgs(102_013, { hostpcis, nodeName: "pve02" })),
    );
    assert.match(elsewhere.message, /PCI device mapping not found for 'gpu' on node 'pve02'/);
  });

  it("get the first free device of a mapping at each start", async () => {
    const dataCenter = await dataCenterWithIso();
    const paths = ["0000:00:02.1", "0000:00:02.2"];
    for (const path of paths) dataCenter.dataCenter.state.hosts.pve01.devices[path] = { id: "8086:46a6" };
    await dataCenter.create(tokens.pci, {
      name: "gpu",
      maps: paths.map((path) => ({ id: "8086:46a6", node: "pve01", path })),
    });
    const hostpcis = [{ device: "hostpci0", mapping: "gpu", pcie: true }];
    for (const vmId of [102_011, 102_012]) await dataCenter.create(tokens.vm, vmArgs(vmId, { hostpcis }));
    const third = await partialState(dataCenter.create(tokens.vm, vmArgs(102_013, { hostpcis })));
    assert.match(third.message, /could not find a free device for 'hostpci0'/);
    await dataCenter.vms.stop(102_011);
    await dataCenter.vms.start(102_013);
    assert.deepEqual(
      [102_013, 102_012].flatMap((vmId) => dataCenter.dataCenter.state.vms[vmId].pciDevices),
      paths,
    );
  });

  it("are stopped immediately with stopOnDestroy, otherwise shut down first", async () => {
    const dataCenter = await dataCenterWithIso();
    const quick = await dataCenter.create(tokens.vm, vmArgs(102_011));
    const slow = await dataCenter.create(tokens.vm, vmArgs(102_012, { stopOnDestroy: false }));
    const timeOf = async (work: Promise<void>) => {
      const startedAt = dataCenter.world.clock.nowMs;
      await work;
      return dataCenter.world.clock.nowMs - startedAt;
    };
    assert.equal(await timeOf(dataCenter.remove(tokens.vm, quick)), 7000);
    assert.equal(await timeOf(dataCenter.remove(tokens.vm, slow)), 35_000);
    assert.deepEqual(dataCenter.power.slice(2), [
      "off vm/102011",
      "destroyed vm/102011",
      "off vm/102012",
      "destroyed vm/102012",
    ]);
    assert.deepEqual(dataCenter.dataCenter.state.vms, {});
  });

  it("are imported by host and ID", async () => {
    const dataCenter = await dataCenterWithIso();
    const state = await dataCenter.create(tokens.vm, vmArgs(102_011));
    const context = { urn: "", timeoutSeconds: 0 };
    const imported = await dataCenter.provider.resources[tokens.vm]?.read("pve01/102011", {}, {}, context);
    assert.equal(imported?.id, "102011");
    const adopted = { id: "102011", inputs: imported?.inputs ?? {}, outputs: imported?.outputs ?? {} };
    const { changed, replaces } = await dataCenter.diff(tokens.vm, adopted, vmArgs(102_011), ignoreSpeed);
    assert.deepEqual(replaces, []);
    assert.deepEqual(changed, ["migrate", "rebootAfterUpdate", "stopOnDestroy"]);
    assert.equal(
      await dataCenter.provider.resources[tokens.vm]?.read("pve01/999", {}, state.outputs, context),
      undefined,
    );
  });

  it("get the lowest free ID by default", async () => {
    const dataCenter = await dataCenterWithIso();
    const { vmId: _vmId, ...args } = vmArgs(102_011);
    assert.equal((await dataCenter.create(tokens.vm, args)).id, "100");
  });

  const refused: [string, Record<string, unknown>, string][] = [
    ["an ID below 100", { vmId: 99 }, "vmId: is too small (expected 100 to 999999999)"],
    ["an invalid DNS name", { name: "sol_cp" }, "name: is not valid (expected a DNS name)"],
    ["too little memory", { memory: { dedicated: 32 } }, "memory.dedicated: is too small (expected 64 to 268435456)"],
    [
      "a gateway outside",
      { initialization: { ipConfigs: [{ ipv4: { address: "10.1.0.5/24", gateway: "10.2.0.254" } }] } },
      "initialization.ipConfigs[0].ipv4.gateway: gateway 10.2.0.254 is outside of 10.1.0.5/24",
    ],
    [
      "two drives on one interface",
      { cdrom: { interface: "ide2" } },
      "cdrom.interface: ide2 is taken by the cloud-init drive",
    ],
    ["tags in upper case", { tags: ["Luna"] }, "tags[0]: is not valid (expected a tag in lower case)"],
  ];
  for (const [what, changes, message] of refused) {
    it(`are rejected with ${what}`, () => {
      assert.deepEqual(newDataCenter().check(tokens.vm, vmArgs(102_011, changes)).failures, [message]);
    });
  }

  it("are created in parallel, with three tasks per host and one volume per storage", async () => {
    const dataCenter = await dataCenterWithIso();
    const startedAt = dataCenter.world.clock.nowMs;
    await Promise.all([11, 12, 13, 14, 15, 16].map((suffix) => dataCenter.create(tokens.vm, vmArgs(102_000 + suffix))));
    const running = { most: 0, now: 0 };
    for (const { kind, details } of dataCenter.world.state.records) {
      if (details?.type !== "qmstart") continue;
      running.now += kind === "task.start" ? 1 : -1;
      running.most = Math.max(running.most, running.now);
    }
    assert.ok(running.most <= 3, `${running.most} tasks at a time`);
    // Eighteen volumes of one second each wait for the lock of a storage.
    assert.ok(dataCenter.world.clock.nowMs - startedAt >= 18_000);
  });
});
