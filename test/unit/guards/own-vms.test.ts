import assert from "node:assert/strict";
import { CustomResource, output, type ResourceHook, runtime } from "@pulumi/pulumi";
import { deployedOf } from "../../../src/cli/state/deployed.ts";
import { types } from "../../../src/model/resource-types.ts";
import { StoredResources } from "../../../src/model/stored-resources.ts";
import { urnOf } from "../../../src/model/urn.ts";
import { OwnVms } from "../../../src/operations/nodes/vms/own-vms.ts";
import { ownDisksOf, recordsAfterSuccess, recordsAtStart } from "../../../src/operations/observed/vm-records.ts";
import { identifyVms } from "../../../src/proxmox/vms/identify-vms.ts";
import { emptied } from "../../../src/proxmox/vms/vm-changes.ts";
import { apiWith, testGuard, toolReplies, withHooks } from "../../support/guards.ts";
import { table } from "../../support/tables.ts";

const uuid = "7d3a01ca-1d21-4a74-b2c4-6acf5985d315";
const ours = { smbios1: `uuid=${uuid}`, net0: "virtio=BC:24:11:05:00:21" };
const nas = { name: "nas", smbios1: "uuid=84c06299-4ce0-4c98-ac3f-5612a0ec54c3" };
const record = { vmId: 100, host: "pve", uuid, macAddress: "bc:24:11:05:00:21", disks: [] };
const urn = (type: string, name = "xwk01") => urnOf({ project: "p", stack: "x" }, [types.talosCluster, type], name);
const vm = { vmId: 100, nodeName: "pve" };
const records = (revision: number, each: object) => ({ vmRecords: { revision, vms: { xwk01: each } } });

function deployedWith(early: object = records(1, record), late: object = {}, others: object[] = []) {
  const component = (type: string, outputs: object) => ({
    urn: urnOf({ project: "p", stack: "x" }, [type], "x"),
    type,
    outputs,
  });
  const resources = [
    component(types.deletionGuard, late),
    component(types.talosCluster, early),
    { urn: urn(types.vm), type: types.vm, outputs: vm },
    ...others,
  ];
  return deployedOf({ deployment: { resources } });
}

/** @param configs by VM ID */
function proxmoxWith(configs: object, replies: object = {}) {
  const resources = Object.keys(configs).map((id) => ({ type: "qemu", vmid: Number(id), node: "pve" }));
  const ofVms = Object.entries(configs).map(([id, config]) => [`/${id}/config`, config]);
  return apiWith({ resources, ...Object.fromEntries(ofVms), ...replies });
}

/** Registers a resource, and calls its hooks for an event. */
function callHooks(
  ownVms: OwnVms,
  event: string,
  { type = types.vm, name = "xwk01", ...more }: Record<string, unknown>,
) {
  const step = { urn: urn(type, name), type, name, newInputs: vm, ...more };
  const program = (watch: () => void) => {
    ownVms.registerHooks();
    watch();
    new CustomResource(type, name, step.newInputs);
  };
  return withHooks(program, event, step);
}

describe("the guards of each step on a VM ID", () => {
  function run(type: string, event: string, configs: object, replies: object = {}, name = "xwk01"): Promise<void> {
    const ownVms = new OwnVms(proxmoxWith(configs, replies), deployedWith(), []);
    const values = type === types.haResource ? { resourceId: "vm:100" } : vm;
    const step = { urn: urn(type, name), name, type, oldOutputs: values, newInputs: values };
    if (type === types.vm && event === "beforeDelete") return ownVms.requireDeletable(step);
    return callHooks(ownVms, event, step);
  }

  for (const type of [types.vm, types.firewallRules, types.firewallOptions, types.haResource]) {
    for (const event of ["beforeCreate", "beforeUpdate", "beforeDelete"]) {
      describe(`${event} of ${type}`, () => {
        testGuard("vm-ownership", /its ID 100 is used by the VM .?"nas/, (isHarmful) =>
          run(type, event, { 100: isHarmful ? nas : ours }),
        );
      });
    }
  }

  testGuard("vm-ownership", /would be a twin of VM 777/, (isHarmful) =>
    run(types.vm, "beforeCreate", { 777: isHarmful ? ours : nas }),
  );

  testGuard("vm-ownership", /would delete scsi1/, (isHarmful) =>
    run(types.vm, "beforeDelete", { 100: { ...ours, ...(isHarmful && { scsi1: "lvm:vm-100-disk-1,size=1G" }) } }),
  );

  it("deletes the HA resource of a VM that cannot be read only if it has the cluster's comment", async () => {
    const remove = (comment: string) =>
      run(types.haResource, "beforeDelete", { 100: new Error("no route") }, { "vm:100": { comment } });
    await remove("cluster x, managed by Orrery");
    await assert.rejects(remove("mine"), /cannot be identified: no route/);
  });

  it("takes that comment as no proof for another guest, or for the VM itself", async () => {
    const replies = { "vm:100": { comment: "cluster x, managed by Orrery" } };
    await assert.rejects(run(types.haResource, "beforeDelete", { 100: nas }, replies), /is used by the VM "nas"/);
    await assert.rejects(
      run(types.vm, "beforeDelete", { 100: new Error("no route") }, replies),
      /cannot be identified/,
    );
  });

  it("leaves the user's own VMs and HA rules alone", async () => {
    const ownVms = new OwnVms(
      proxmoxWith({ 100: nas, 200: nas }, { "rules/xwk01": { resources: "vm:200" } }),
      deployedWith(),
      [],
    );
    for (const type of [types.vm, types.haRule]) {
      const step = { type, urn: urnOf({ project: "p", stack: "x" }, [type], "xwk01"), oldOutputs: vm };
      await callHooks(ownVms, "beforeUpdate", step);
    }
  });

  it("checks a VM that migrates where it is now, and a firewall at its new ID", async () => {
    const ownVms = () => new OwnVms(proxmoxWith({ 100: ours, 200: nas }), deployedWith(), []);
    const step = { oldOutputs: vm, newInputs: { ...vm, vmId: 200 } };
    await callHooks(ownVms(), "beforeUpdate", step);
    await assert.rejects(callHooks(ownVms(), "beforeUpdate", { ...step, type: types.firewallRules }), /ID 200 is used/);
  });

  it("creates only the VM of a new node while Proxmox VE lists no guests", async () => {
    const wanted = [{ name: "xwk02", vmId: 101, macAddress: "bc:24:11:05:00:22" }];
    const create = (name: string, vmId: number) =>
      callHooks(new OwnVms(proxmoxWith({}, { resources: new Error("down") }), deployedWith(), wanted), "beforeCreate", {
        name,
        newInputs: { vmId },
      });
    await create("xwk02", 101);
    await assert.rejects(create("xwk01", 100), /cannot be identified: down/);
  });

  it("recognizes a VM without a record by the MAC address of the stack file, or else of the program", async () => {
    const [planned, transformed] = ["02:00:00:00:00:01", "02:00:00:00:00:02"];
    const change = (actual: string, wanted: object[]) => {
      const ownVms = new OwnVms(proxmoxWith({ 100: { net0: `virtio=${actual}` } }), deployedWith({}), wanted);
      return callHooks(ownVms, "beforeUpdate", {
        oldOutputs: vm,
        newInputs: { ...vm, networkDevices: [{ macAddress: transformed }] },
      });
    };
    await change(planned, [{ name: "xwk01", vmId: 100, macAddress: planned }]);
    await change(transformed, []);
    await assert.rejects(change(planned, []), /its ID 100 is used/);
  });

  it("takes no other step on an ID that the token cannot see, even for a VM that the plan has not checked", async () => {
    const hidden = { nextid: new Error("VM 100 already exists") };
    for (const [type, event] of [
      [types.vm, "beforeDelete"],
      [types.firewallRules, "beforeCreate"],
    ])
      await assert.rejects(run(type, event, {}, hidden, "xwk09"), /may lack VM.Audit/);
  });

  it("judges the VM at the endpoint of the step, if standalone hosts have the same ID", async () => {
    const groups = ["pve", "other"].map((node) => ({
      ...apiWith({ "/nodes": [{ node }], resources: [{ type: "qemu", vmid: 100, node }] }),
      hosts: [node],
    }));
    const api = { ...apiWith({ "pve/qemu/100/config": ours, "other/qemu/100/config": nas }), groups };
    const remove = (nodeName: string) =>
      new OwnVms(api, deployedWith(), []).requireDeletable({
        urn: urn(types.vm),
        type: types.vm,
        name: "xwk01",
        oldOutputs: { ...vm, nodeName },
      });
    await remove("pve");
    await assert.rejects(remove("other"), /is used by the VM "nas" on host other/);
  });

  it("reads an HA rule at the endpoint of the nodes that have HA", async () => {
    const ofGroup = proxmoxWith({ 200: nas }, { "rules/rule": { resources: "vm:200" } });
    const api = { ...proxmoxWith({}), of: (host: string) => (host === "other" ? ofGroup : undefined) };
    const nodes = new Map([
      ["xcp01", { host: "pve" }],
      ["xcp02", { host: "other", haSettings: {} }],
    ]);
    const ownVms = new OwnVms(api, { ...deployedWith(), nodes }, []);
    await assert.rejects(
      callHooks(ownVms, "beforeDelete", { type: types.haRule, name: "rule" }),
      /also applies to vm:200/,
    );
  });

  describe("without a record", () => {
    const replies = toolReplies();
    function withRunningNode(configs: object): OwnVms {
      replies.set(/systeminformation/, { metadata: { id: "systeminformation" }, spec: { uuid } });
      const nodes = new Map([["xwk01", { address: "10.50.0.21", role: "worker", vmId: 100 }]]);
      const deployed = { ...deployedWith({}), nodes, release: { talos: "v1.13.9" }, talosconfig: () => "context: x" };
      return new OwnVms(proxmoxWith(configs), deployed, [{ name: "xwk01", vmId: 100, macAddress: record.macAddress }]);
    }

    it("lets the node identify a VM with another MAC address", () =>
      callHooks(withRunningNode({ 100: { name: "xwk01", smbios1: ours.smbios1 } }), "beforeUpdate", {
        oldOutputs: vm,
      }));

    it("does not take a VM with its MAC address as ours if the node runs in another one", async () => {
      const ownVms = withRunningNode({ 100: { ...nas, net0: ours.net0 }, 777: ours });
      const guests = [100, 777].map((vmId) => ({ vmId, host: "pve", isVm: true }));
      const { owned } = await ownVms.observe({ isKnown: true, value: { hosts: [], guests } });
      assert.equal(owned[0].ownership.reason, "the node runs in VM 777");
    });
  });

  it("deletes no VM whose volume another VM uses, or can use because it cannot be read", async () => {
    const system = { interface: "scsi0", storage: "lvm", sizeGiB: 1, volume: "lvm:vm-100-disk-0" };
    const lender = { ...ours, scsi0: `${system.volume},size=1G` };
    const deployed = deployedWith(records(1, { ...record, disks: [system] }));
    const step = { urn: urn(types.vm), name: "xwk01", type: types.vm, oldOutputs: vm };
    const remove = (other: object) =>
      new OwnVms(proxmoxWith({ 100: lender, 200: other }), deployed, []).requireDeletable(step);
    await remove(nas);
    await assert.rejects(remove({ ...nas, scsi1: lender.scsi0 }), /would delete lvm:vm-100-disk-0, which the VM/);
    await assert.rejects(remove(new Error("busy")), /cannot check whether the VM .* uses a volume/);
  });

  it("creates no VM while one with the node's name, which can be its backup, cannot be read", async () => {
    const resources = [{ type: "qemu", vmid: 777, node: "pve", name: "xwk01" }];
    await assert.rejects(run(types.vm, "beforeCreate", { 777: new Error("busy") }, { resources }), /can be its backup/);
  });

  for (const event of ["beforeUpdate", "beforeDelete"]) {
    it(`allows no ${event} of a VM that cannot be read`, async () => {
      await assert.rejects(
        run(types.vm, event, { 100: new Error("forbidden") }),
        /VM 100 cannot be identified: forbidden/,
      );
      await assert.rejects(run(types.vm, event, {}, { resources: new Error("down") }), /cannot be identified: down/);
    });

    testGuard("ha-rules", /also applies to vm:200,/, (isHarmful) => {
      const rule = { resources: `vm:100,vm:${isHarmful ? 200 : 201}` };
      return run(types.haRule, event, { 100: ours, 200: nas }, { "rules/rule": rule }, "rule");
    });
  }
});

describe("the destroy of a stack", () => {
  const lent = { ...nas, scsi1: "lvm:vm-100-disk-3,size=1G" };
  const rule = (resources: string) => ({ "rules/rule": { resources } });
  const rows: [situation: string, configs: object, replies: object, problem?: RegExp][] = [
    ["its VM is ours", { 100: ours, 200: nas }, rule("vm:100")],
    ["a new node's ID is in use", { 100: ours, 101: nas }, rule("vm:100")],
    [
      "another VM has its ID",
      { 100: nas },
      rule("vm:100"),
      /^the VM of xwk01 was not deleted, because its ID 100 is used[^\n]*$/,
    ],
    ["another VM uses one of its volumes", { 100: ours, 200: lent }, rule("vm:100"), /would delete lvm:vm-100-disk-3/],
    ["another VM is in its HA rule", { 100: ours, 200: nas }, rule("vm:100,vm:200"), /also applies to vm:200/],
    [
      "Proxmox VE does not answer, which the hooks handle",
      {},
      { resources: new Error("down"), rule: new Error("down") },
    ],
  ];
  for (const [situation, configs, replies, problem] of rows) {
    it(`is ${problem ? "refused" : "allowed"} before the first step if ${situation}`, async () => {
      const deployed = deployedWith(undefined, {}, [
        { urn: urn(types.haRule, "rule"), type: types.haRule, outputs: {} },
      ]);
      const wanted = [{ name: "xwk02", vmId: 101, macAddress: "bc:24:11:05:00:22" }];
      const ownVms = new OwnVms(proxmoxWith(configs, replies), deployed, wanted);
      assert.equal(await ownVms.destroyProblem(), undefined);
      ownVms.begin(deployed.vmRecords, new Map());
      const found = await ownVms.destroyProblem();
      if (problem) assert.match(found, problem);
      else assert.equal(found, undefined);
    });
  }
});

describe("the record of a VM after its step", () => {
  const system = { interface: "scsi0", storage: "lvm", sizeGiB: 40, volume: "lvm:vm-100-disk-0" };
  const data = { interface: "scsi1", storage: "lvm", sizeGiB: 9, volume: "lvm:vm-100-disk-1" };
  const scsi1 = `${data.volume},aio=io_uring,cache=none,size=9G`;
  const config = { ...ours, scsi0: `${system.volume},size=40G`, scsi1 };
  const before = { ...record, disks: [data] };
  const values = { ...vm, disks: [{ interface: "scsi0", datastoreId: "lvm", size: 40 }] };
  const unread = new Error("no route");

  const rows: [situation: string, event: string, config: object, expected: object | undefined, more?: object][] = [
    ["keeps our disks after an update", "afterUpdate", config, { ...record, disks: [system, data] }],
    [
      "keeps its UUID if an update has dropped that",
      "afterUpdate",
      { ...config, smbios1: undefined },
      { ...record, disks: [system, data] },
    ],
    ["stays if the VM cannot be read after an update", "afterUpdate", unread, before],
    ["only has the planned disks of a new VM", "afterCreate", config, { ...record, disks: [system] }],
    ["is dropped if a new VM cannot be read", "afterCreate", unread, undefined],
    ["gains no disk of an imported VM", "afterUpdate", config, before, { isImported: true }],
    [
      "stays after the step of a user's VM",
      "afterCreate",
      config,
      before,
      { urn: "urn:pulumi:x::p::my:app:Nas::xwk01" },
    ],
  ];
  for (const [situation, event, found, expected, { isImported, ...more } = {}] of rows) {
    it(situation, async () => {
      const vmRecords = { revision: 2, vms: { xwk01: before, xwk02: record } };
      const ownVms = new OwnVms(proxmoxWith({ 100: found }), deployedWith(), []);
      ownVms.begin(vmRecords, new Map(isImported ? [["xwk01", { isImported }]] : []));
      const oldOutputs = event === "afterCreate" ? {} : vm;
      await callHooks(ownVms, event, { oldOutputs, newInputs: values, newOutputs: values, ...more });
      const vms = { xwk02: record, ...(expected && { xwk01: expected }) };
      assert.deepEqual(await ownVms.recordsAtEnd(), { revision: 2, vms });
    });
  }

  it("does not replace that of a VM which was created at the same time", async () => {
    const ownVms = new OwnVms(proxmoxWith({ 100: config, 101: nas }), deployedWith({}), []);
    ownVms.begin({ revision: 1, vms: {} }, new Map());
    await withHooks(() => {
      ownVms.registerHooks();
      let hook: ResourceHook;
      runtime.registerStackTransformation(({ opts }) => {
        [hook] = opts.hooks.afterCreate;
      });
      new CustomResource(types.vm, "xwk01", vm);
      const create = (name: string, vmId: number) =>
        hook.callback({ urn: urn(types.vm, name), type: types.vm, name, newOutputs: { ...vm, vmId } });
      return Promise.all([create("xwk01", 100), create("xwk02", 101)]);
    }, "none");
    assert.deepEqual(Object.keys((await ownVms.recordsAtEnd()).vms).sort(), ["xwk01", "xwk02"]);
  });

  it("is only stored by a stack that has or had VMs", async () => {
    const recordsOf = async (revision: number, type: string) => {
      const ownVms = new OwnVms(proxmoxWith({}), deployedWith({}), []);
      ownVms.begin({ revision, vms: {} }, new Map());
      await callHooks(ownVms, "none", { type });
      return (await ownVms.recordsAtEnd())?.revision;
    };
    const found = [
      await recordsOf(0, types.firewallRules),
      await recordsOf(0, types.vm),
      await recordsOf(1, types.firewallRules),
    ];
    assert.deepEqual(found, [undefined, 0, 1]);
  });
});

describe("the SMBIOS settings that a VM is registered with", () => {
  for (const [situation, each, given, smbios, isIgnored] of [
    ["a new VM", undefined, { serial: "a" }, { serial: "a" }, true],
    ["a VM in the place of a lost one", { ...record, mayBeReplaced: true }, undefined, undefined, true],
    ["an existing VM", record, undefined, { uuid }, true],
    ["an existing VM with a serial number", record, { serial: "a" }, { serial: "a", uuid }, false],
    ["an existing VM with another UUID", record, { uuid: "1" }, { uuid }, false],
  ]) {
    it(`of ${situation} cannot change its UUID`, async () => {
      const ownVms = new OwnVms(proxmoxWith({}), deployedWith(), []);
      ownVms.begin({ revision: 1, vms: each ? { xwk01: each } : {} }, new Map([["xwk01", { disks: [] }]]));
      let found: unknown[];
      await withHooks(async () => {
        ownVms.registerHooks();
        let seen: object;
        runtime.registerStackTransformation((args) => {
          seen = args;
        });
        new CustomResource(types.vm, "xwk01", { ...vm, smbios: given }, { ignoreChanges: ["tags"] });
        found = [await output(seen.props.smbios).promise(), seen.opts.ignoreChanges];
      }, "none");
      assert.deepEqual(found, [smbios, isIgnored ? ["tags", "smbios"] : ["tags"]]);
    });
  }
});

describe("the records of a stack's VMs", () => {
  it("get the verdicts of the plan, which are unknown without a list of guests", async () => {
    const ownVms = new OwnVms(proxmoxWith({ 100: ours }), deployedWith(), []);
    const kindsIn = async (inventory: object) =>
      (await ownVms.observe(inventory)).owned.map(({ ownership }) => ownership.kind);
    const value = { hosts: [], guests: [{ vmId: 100, host: "pve", isVm: true }] };
    assert.deepEqual(
      [await kindsIn({ isKnown: true, value }), await kindsIn({ isKnown: false })],
      [["own"], ["unknown"]],
    );
  });

  it("give way to the disks in the state for a template that has none", () => {
    const of = (type: string, name: string, size: number) => ({
      urn: urnOf({ project: "orrery", stack: "x" }, [type], name),
      type,
      outputs: { disks: [{ interface: "scsi0", size }] },
    });
    const resources = StoredResources.of([
      of(types.firewallRules, "template", 1),
      of(types.vm, "other", 2),
      of(types.vm, "template", 3),
    ]);
    const sizesOf = (name: string) =>
      ownDisksOf({ nodes: new Map(), resources, vmRecords: { vms: {} } }, name).map(({ sizeGiB }) => sizeGiB);
    assert.deepEqual([sizesOf("template"), sizesOf("new")], [[3], []]);
  });

  it("are those of the end of a run, unless a later run has failed", () => {
    const uuidOf = (revision: number) =>
      deployedWith(records(revision, { uuid: "early" }), records(1, { uuid: "late" })).vmRecords.vms.xwk01.uuid;
    assert.deepEqual([uuidOf(1), uuidOf(2)], ["late", "early"]);
  });

  const own = { kind: "own", guest: { vmId: 100, host: "pve", config: ours } };
  const replaced = { ...record, mayBeReplaced: true };
  it("only stay marked after a successful run if a failed one had marked them", () => {
    const recordAfter = (stored: object) =>
      recordsAfterSuccess(records(2, replaced).vmRecords, records(1, stored).vmRecords);
    assert.deepEqual([recordAfter(record).vms.xwk01, recordAfter(replaced).vms.xwk01], [record, replaced]);
  });

  it("have the VM that is ours, while a firewall is still at the ID of a lost one", () => {
    const claim = { name: "xwk01", record: { ...record, vmId: 99 }, isStored: true };
    const owned = [
      { claim, ownership: own },
      { claim, ownership: { kind: "lost" } },
    ];
    assert.deepEqual(recordsAtStart(deployedWith(), owned, new Map()).vms.xwk01, record);
  });

  it("announce a disk that the run is about to create", () => {
    const disks = [{ interface: "scsi1", storage: "lvm", sizeGiB: 9 }];
    const owned = [{ claim: { name: "xwk01", record, isStored: true }, ownership: own }];
    assert.deepEqual(recordsAtStart(deployedWith(), owned, new Map([["xwk01", { disks }]])).vms.xwk01.disks, disks);
  });

  it("are not marked after the first run", () => {
    for (const stored of [undefined, { vms: {} }])
      assert.deepEqual(recordsAfterSuccess(records(1, replaced).vmRecords, stored).vms.xwk01, record);
  });

  for (const [situation, before, ownership, isStored, plan, expected] of [
    ["its VM is unchanged", record, own, true, {}, record],
    ["its VM is proven for the first time", undefined, own, true, {}, record],
    ["its VM cannot be read", record, { kind: "unknown" }, true, {}, record],
    ["its VM only resembles it", undefined, { ...own, kind: "unproven" }, true, {}, undefined],
    ["its VM is lost, and a refresh in this run can find that", record, { kind: "lost" }, true, {}, replaced],
    ["its VM is lost, and the node is removed", record, { kind: "lost" }, true, undefined, record],
    ["its VM has left the state", record, own, false, {}, replaced],
    ["it is a template that moves to another host", record, own, true, { fixedHost: "other" }, replaced],
    ["it is a template that stays on its host", record, own, true, { fixedHost: "pve" }, record],
    ["a failed run had marked it", replaced, own, true, {}, record],
  ] as const) {
    it(`${before === expected ? "stay" : "change"} if ${situation}`, () => {
      const deployed = deployedWith(before ? records(1, before) : {});
      const claim = { name: "xwk01", vmId: 100, host: "pve", record: before, isStored };
      const next = recordsAtStart(deployed, [{ claim, ownership }], new Map(plan ? [["xwk01", plan]] : []));
      assert.deepEqual(next.vms.xwk01, expected);
      assert.equal(next.revision, Number(before !== undefined) + Number(before !== expected));
    });
  }
});

describe("a VM that this run has created", () => {
  const [created, emptiedVm] = [{ event: "afterCreate" }, { event: "afterUpdate", oldOutputs: { ...vm, ...emptied } }];
  const proven = [true, { vmId: 100, host: "pve" }];
  table(
    "is proven",
    async ({ event, oldOutputs, newOutputs = vm, isImported = false, first = ours, later = first }) => {
      const config = { ...first };
      const ownVms = new OwnVms(proxmoxWith({ 100: config }), deployedWith(), []);
      ownVms.begin({ revision: 1, vms: { xwk01: record } }, new Map([["xwk01", { disks: [], isImported }]]));
      if (event) await callHooks(ownVms, event, { oldOutputs, newOutputs });
      Object.assign(config, later);
      return [ownVms.hasCreated("xwk01"), await ownVms.proveCreated("xwk01")];
    },
    [
      ["by its new UUID", created, proven],
      ["after `replace` has emptied it", emptiedVm, proven],
      ["not if it has only existed", {}, [false, undefined]],
      ["not after an ordinary update", { event: "afterUpdate", oldOutputs: vm }, [false, undefined]],
      ["not if it is imported", { ...created, isImported: true }, [false, undefined]],
      ["not while it is off", { ...created, newOutputs: { ...vm, started: false } }, [false, undefined]],
      ["not without a UUID", { ...created, first: { net0: ours.net0 } }, [true, undefined]],
      ["not if its UUID has changed since", { ...created, later: { smbios1: nas.smbios1 } }, [true, undefined]],
      [
        "not if another guest has its ID now",
        { ...created, later: { ...nas, net0: "virtio=02:00:00:00:00:01" } },
        [true, undefined],
      ],
    ],
  );
});

table(
  "a VM whose UUID is being changed is identified",
  async ({
    status = "running",
    pending = [
      { key: "name", value: "a" },
      { key: "smbios1", value: ours.smbios1 },
    ],
    known = record,
  }) => {
    const api = apiWith({ resources: [{ type: "qemu", vmid: 100, node: "pve", status }], config: nas, pending });
    const claims = [
      { name: "xwk02", vmId: 101, isNew: true },
      { name: "xwk01", vmId: 100, record: known ?? undefined },
    ];
    const [{ config, problem }] = (await identifyVms(api, claims)).guests;
    if (!config) return `unknown: ${problem}`;
    return `${config.name} ${config.smbios1 === nas.smbios1 ? "next" : config.smbios1 === ours.smbios1 && "running"}`;
  },
  [
    ["by the one that it runs with", {}, "nas running"],
    ["by the next one once it is off", { status: "stopped" }, "nas next"],
    ["by the next one if it runs with a third", { pending: [{ key: "smbios1", value: "uuid=1" }] }, "nas next"],
    ["by neither without an answer", { pending: new Error("timeout") }, "unknown: timeout"],
    ["by the next one without a record", { known: null, pending: [] }, "nas next"],
  ],
);
