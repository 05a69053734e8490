import assert from "node:assert/strict";
import { CustomResource } from "@pulumi/pulumi";
import { deployedOf } from "../../../cli/state/deployed.ts";
import { types } from "../../../model/resource-types.ts";
import { urnOf } from "../../../model/urn.ts";
import { OwnVms } from "../../../operations/nodes/vms/own-vms.ts";
import { recordsAfterSuccess, recordsAtStart } from "../../../operations/observed/vm-records.ts";
import { apiWith, testGuard, withHooks } from "../../support/guards.ts";

const uuid = "7d3a01ca-1d21-4a74-b2c4-6acf5985d315";
const ours = { smbios1: `uuid=${uuid}`, net0: "virtio=BC:24:11:05:00:21" };
const nas = { name: "nas", smbios1: "uuid=84c06299-4ce0-4c98-ac3f-5612a0ec54c3" };
const record = { vmId: 100, host: "pve", uuid, macAddress: "bc:24:11:05:00:21", disks: [] };
const urn = (type: string, name = "xwk01") => urnOf({ project: "p", stack: "x" }, [types.talosCluster, type], name);
const vm = { vmId: 100, nodeName: "pve" };
const records = (revision: number, each: object) => ({ vmRecords: { revision, vms: { xwk01: each } } });

function deployedWith(early: object = records(1, record), late: object = {}) {
  const component = (type: string, outputs: object) => ({
    urn: urnOf({ project: "p", stack: "x" }, [type], "x"),
    type,
    outputs,
  });
  const resources = [
    component(types.deletionGuard, late),
    component(types.talosCluster, early),
    { urn: urn(types.vm), type: types.vm, outputs: vm },
  ];
  return deployedOf({ deployment: { resources } });
}

describe("the guards of each step on a VM ID", () => {
  /** @param configs by VM ID */
  function run(type: string, event: string, configs: object, replies: object = {}, name = "xwk01"): Promise<void> {
    const resources = Object.keys(configs).map((id) => ({ type: "qemu", vmid: Number(id), node: "pve" }));
    const ofVms = Object.entries(configs).map(([id, config]) => [`/${id}/config`, config]);
    const ownVms = new OwnVms(apiWith({ resources, ...Object.fromEntries(ofVms), ...replies }), deployedWith(), []);
    const values = type === types.haResource ? { resourceId: "vm:100" } : vm;
    const step = { urn: urn(type, name), name, type, oldOutputs: values, newInputs: values };
    if (type === types.vm && event === "beforeDelete") return ownVms.requireDeletable(step);
    const program = (watch: () => void) => {
      ownVms.registerHooks();
      watch();
      new CustomResource(type, name, values);
    };
    return withHooks(program, event, step);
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

describe("the records of a stack's VMs", () => {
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

  for (const [situation, before, ownership, isStored, plan, expected] of [
    ["its VM is unchanged", record, own, true, {}, record],
    ["its VM is proven for the first time", undefined, own, true, {}, record],
    ["its VM cannot be read", record, { kind: "unknown" }, true, {}, record],
    ["its VM only resembles it", undefined, { kind: "unproven" }, true, {}, undefined],
    ["its VM is lost, and a refresh in this run can find that", record, { kind: "lost" }, true, {}, replaced],
    ["its VM is lost, and the node is removed", record, { kind: "lost" }, true, undefined, record],
    ["its VM has left the state", record, own, false, {}, replaced],
    ["it is a template that moves to another host", record, own, true, { fixedHost: "other" }, replaced],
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
