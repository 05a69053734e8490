import assert from "node:assert/strict";
import {
  devicesDiffer,
  disksGrow,
  emptied,
  hardwareDiffers,
  hardwareIsOutdated,
  isEmptied,
  migrationProblem,
  mtuProblem,
  tpmProblem,
  wasOnlyRead,
} from "../../../../src/proxmox/vms/vm-changes.ts";

/** Returns a disk from the program, with the bridge's defaults. */
const wanted = (name: string, more: Record<string, unknown> = {}) => ({
  __defaults: ["aio", "serial"],
  aio: "io_uring",
  datastoreId: "rbd-vm",
  fileId: "",
  interface: name,
  iothread: false,
  serial: "",
  size: 40,
  ssd: true,
  ...more,
});

/** Returns the same disk as the provider reads it. */
const read = (name: string, more: Record<string, unknown> = {}) => {
  const { __defaults: _, fileId: __, ...disk } = wanted(name);
  return { ...disk, pathInDatastore: `vm-102021-${name}`, speed: { read: 0 }, ...more };
};

describe("disks of a VM", () => {
  const cases: [title: string, state: unknown, inputs: unknown, differ: boolean][] = [
    ["that are unchanged", [read("scsi0"), read("scsi1")], [wanted("scsi0"), wanted("scsi1")], false],
    ["in another order", [read("scsi1"), read("scsi0")], [wanted("scsi0"), wanted("scsi1")], false],
    ["whose speed was limited manually", [read("scsi0", { speed: { read: 90 } })], [wanted("scsi0")], false],
    ["with a larger one", [read("scsi0")], [wanted("scsi0", { size: 60 })], true],
    ["with one that was enlarged manually", [read("scsi0", { size: 60 })], [wanted("scsi0")], true],
    ["with a new one", [read("scsi0")], [wanted("scsi0"), wanted("scsi1")], true],
    ["with a removed one", [read("scsi0"), read("scsi1")], [wanted("scsi0")], true],
    ["with another interface for one", [read("scsi0"), read("scsi1")], [wanted("scsi0"), wanted("scsi2")], true],
    ["with one that is missing on the VM", [read("scsi0"), null], [wanted("scsi0"), wanted("scsi1")], true],
    ["that get an option of a new provider version", [read("scsi0")], [wanted("scsi0", { queues: 2 })], true],
    ["that get an option without effect", [read("scsi0")], [wanted("scsi0", { queues: 0 })], false],
    ["that were never read", undefined, [wanted("scsi0")], true],
  ];
  for (const [title, state, inputs, differ] of cases) {
    it(`${title} ${differ ? "change" : "do not change"}`, () => assert.equal(devicesDiffer(state, inputs), differ));
  }
});

it("disks of a VM grow if one of them gets another size", () => {
  const state = [read("scsi0"), read("scsi1")];
  assert.equal(disksGrow(state, [wanted("scsi1", { size: 60 }), wanted("scsi0")]), true);
  assert.equal(disksGrow(state, [wanted("scsi0"), wanted("scsi1"), wanted("scsi2", { size: 60 })]), false);
});

describe("network devices of a VM", () => {
  const device = (more: object = {}) => ({ __defaults: ["queues"], bridge: "vnet102", mtu: 1450, queues: 0, ...more });
  const cases: [title: string, state: unknown, inputs: unknown, differ: boolean][] = [
    ["that are unchanged", [{ bridge: "vnet102", mtu: 1450, enabled: true }], [device()], false],
    ["with another MTU", [device()], [device({ mtu: 1400 })], true],
    ["on another bridge", [device()], [device({ bridge: "vmbr0" })], true],
    ["that get a VLAN", [device()], [device({ vlanId: 102 })], true],
    ["with a new one", [device()], [device(), device({ bridge: "vmbr1" })], true],
  ];
  for (const [title, state, inputs, differ] of cases) {
    it(`${title} ${differ ? "change" : "do not change"}`, () => assert.equal(devicesDiffer(state, inputs), differ));
  }

  it("cannot get a larger MTU than their bridge, which would disconnect the running VM", () => {
    const port = { iface: "eno1", type: "eth" };
    const bridge = { iface: "vmbr0", type: "bridge", bridge_ports: "eno1" };
    const refusal = (mtu: number, interfaces: Parameters<typeof mtuProblem>[2], before = 1500) =>
      mtuProblem([{ bridge: "vmbr0", mtu: before }], [device({ bridge: "vmbr0", mtu })], interfaces);
    const problem =
      "the bridge vmbr0 has an MTU of 1500, and Proxmox VE would remove the NIC instead of changing it; configure the bridge on all hosts first, or set `mtu` to 1500";
    assert.equal(refusal(9000, [bridge, port]), problem);
    assert.equal(
      refusal(9000, [
        { ...bridge, mtu: "1500" },
        { ...port, mtu: "9000" },
      ]),
      problem,
    );
    assert.equal(refusal(9000, [bridge, { ...port, mtu: "9000" }]), undefined);
    assert.equal(refusal(9000, [bridge, port], 9000), undefined, "unchanged");
    assert.equal(refusal(9000, []), undefined, "unknown");
    assert.equal(refusal(1400, [bridge, port]), undefined);
  });
});

describe("TPM of a VM", () => {
  it("cannot be added to or removed from a running VM", () => {
    const tpm = { datastoreId: "rbd-vm", version: "v2.0" };
    assert.equal(tpmProblem(tpm, tpm), undefined);
    assert.equal(tpmProblem(undefined, undefined), undefined);
    assert.match(tpmProblem(undefined, tpm) ?? "", /^cannot add a TPM to a running VM/);
    assert.match(tpmProblem(tpm, undefined) ?? "", /^cannot remove the TPM of a running VM/);
  });
});

describe("the hardware of a VM", () => {
  const vm = {
    cpu: { cores: 4, type: "host", __defaults: [] },
    memory: { dedicated: 8192 },
    tags: ["a"],
    __defaults: [],
  };
  const cases: [what: string, change: Record<string, unknown>, differ: boolean][] = [
    ["tags, a boot image and a host", { tags: ["b"], cdrom: { fileId: "b" }, nodeName: "pve02" }, false],
    ["default values", { cpu: { cores: 4, type: "host", __defaults: ["type"] } }, false],
    ["empty defaults", { template: false, memory: { dedicated: 8192, floating: 0 } }, false],
    ["SMBIOS settings", { smbios: { serial: "rack-4" } }, false],
    ["a timeout", { timeoutMoveDisk: 1800 }, false],
    ["ballooning", { memory: { dedicated: 8192, floating: 4096 } }, true],
    ["cores", { cpu: { cores: 6, type: "host" } }, true],
    ["a device", { usbs: [{ mapping: "zigbee" }] }, true],
    ["no memory", { memory: undefined }, true],
  ];
  for (const [what, change, differ] of cases) {
    it(`${differ ? "changes" : "does not change"} with ${what}`, () => {
      assert.equal(hardwareDiffers(vm, { ...vm, ...change }), differ);
    });
  }

  it("is outdated if the state has other values than unchanged inputs", () => {
    const state = { cpu: { cores: 4, units: 1024 }, memory: { dedicated: 8192, floating: 0 }, usbs: [] };
    assert.equal(hardwareIsOutdated(state, vm), false);
    for (const change of [{ cpu: { cores: 2 } }, { memory: { dedicated: 4096 } }, { hostpcis: [{ mapping: "igpu" }] }])
      assert.equal(hardwareIsOutdated({ ...state, ...change }, vm), true);
  });
});

it("a change that failed earlier is reported, even if the same update has enlarged a disk", () => {
  const vm = (cores: number, size: number) => ({ cpu: { cores }, disks: [read("scsi0", { size })] });
  assert.equal(wasOnlyRead(vm(8, 40), vm(4, 60), vm(8, 60)), true);
  assert.equal(wasOnlyRead(vm(8, 60), vm(8, 40), vm(8, 60)), true);
  assert.equal(wasOnlyRead(vm(4, 40), vm(8, 60), vm(8, 60)), false);
});

describe("a VM that moves to another host", () => {
  const site = { stack: "luna", storages: { local: { shared: false }, resources: { shared: true } } };
  const cases: [old: object, problem: RegExp | undefined][] = [
    [{}, undefined],
    [{ cdrom: { fileId: "none" }, hostpcis: [], usbs: [] }, undefined],
    [{ cdrom: { fileId: "resources:iso/talos.iso" } }, undefined],
    [
      { cdrom: { fileId: "local:iso/talos.iso" } },
      /cannot migrate it, because its CD drive contains an image on a local/,
    ],
    [{ hostpcis: [{ mapping: "igpu" }] }, /cannot migrate it while it uses devices of its host: keep it on pve01 with/],
    [{ usbs: [{ mapping: "zigbee" }] }, /cannot migrate it while it uses devices/],
    [{ usbs: [{ mapping: "zigbee" }], started: false }, undefined],
  ];
  for (const [old, problem] of cases) {
    it(`${problem ? "is refused" : "is accepted"} with ${JSON.stringify(old)}`, () => {
      const found = migrationProblem({ nodeName: "pve01", ...old }, { ...old, nodeName: "pve02" }, site);
      if (problem) assert.match(found ?? "", problem);
      else assert.equal(found, undefined);
      assert.equal(migrationProblem({ nodeName: "pve01", ...old }, { nodeName: "pve01" }, site), undefined);
    });
  }

  it("can lose its devices at the same time", () => {
    const old = { nodeName: "pve01", usbs: [{ mapping: "zigbee" }] };
    assert.equal(migrationProblem(old, { nodeName: "pve02", usbs: [{ mapping: "ups" }] }, site), undefined);
  });
});

describe("isEmptied", () => {
  it("is true for a VM whose node is being replaced", () => assert.equal(isEmptied({ vmId: 1, ...emptied }), true));

  it("is false for a VM that an administrator has stopped, with another boot order, so that it keeps its disk", () =>
    assert.equal(isEmptied({ ...emptied, timeoutShutdownVm: 1800 }), false));
});
