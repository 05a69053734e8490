import assert from "node:assert/strict";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { EngineStack } from "../../../../src/cli/engine/engine.ts";
import { Tracker } from "../../../../src/cli/progress/tracker.ts";
import type { DeploymentResource, ExportedState } from "../../../../src/cli/state/format.ts";
import { withNotes } from "../../../../src/cli/state-repair/pending-creations.ts";
import { settle, settleFailed } from "../../../../src/cli/state-repair/settle.ts";
import { differenceOf } from "../../../../src/model/lost-objects.ts";
import { MemoryStack } from "../../../support/memory-state.ts";

const types = {
  vm: "proxmoxve:index/vmLegacy:VmLegacy",
  vnet: "proxmoxve:sdn/vnet:Vnet",
  group: "proxmoxve:cluster/firewall/security/groupLegacy:GroupLegacy",
  rules: "proxmoxve:firewall/rulesLegacy:RulesLegacy",
  ipset: "proxmoxve:firewall/ipsetLegacy:IpsetLegacy",
  pci: "proxmoxve:hardware/mapping/pci:Pci",
};

type Bag = Record<string, unknown>;

function resource(type: string, name: string, inputs: Bag, more: Bag = {}): DeploymentResource {
  return { urn: `urn:pulumi:luna::orrery::${type}::${name}`, type, custom: true, inputs, ...more };
}

const vm = { vmId: 102_013, name: "lunacp03", description: "control plane of cluster luna", tags: ["luna", "talos"] };
const vnet = resource(
  types.vnet,
  "luna-vnet",
  { resourceId: "vnet102", zone: "evpnz1" },
  { id: "vnet102", outputs: {} },
);

describe("src/cli/state-repair: ownership", () => {
  const cases: [string, string, Bag, Bag, string | undefined][] = [
    ["a VM with the cluster's tags", types.vm, vm, { ...vm, tags: ["talos", "luna"], started: false }, undefined],
    ["a VM with another name", types.vm, vm, { ...vm, name: "web" }, 'its name is "web", not "lunacp03"'],
    ["a VM without tags", types.vm, vm, { ...vm, tags: [] }, 'its tags is [], not ["luna","talos"]'],
    ["a VM with another description", types.vm, vm, { ...vm, description: "" }, "its description is"],
    [
      "a VNet with another tag",
      types.vnet,
      { zone: "z", tag: 10_102 },
      { zone: "z", tag: 5 },
      "its tag is 5, not 10102",
    ],
    ["a VNet whose tag is text", types.vnet, { zone: "z", tag: 10_102 }, { zone: "z", tag: "10102" }, undefined],
    ["a group without comment", types.group, { name: "luna" }, { name: "luna", comment: "" }, undefined],
    ["a group of another tool", types.group, { name: "luna" }, { comment: "mine" }, 'its comment is "mine", not ""'],
    [
      "partially created rules",
      types.rules,
      { rules: [{ dport: "1", __defaults: [] }, { dport: "2" }] },
      { rules: [{ dport: "2", pos: 0 }] },
      undefined,
    ],
    ["other rules", types.rules, { rules: [{ dport: "1" }] }, { rules: [{ dport: "9" }] }, "its rules is"],
    ["an empty IP set", types.ipset, { cidrs: [{ name: "10.0.0.0/8" }] }, { cidrs: [] }, undefined],
    ["another IP set", types.ipset, { cidrs: [{ name: "10.0.0.0/8" }] }, { cidrs: [{ name: "::/0" }] }, "its cidrs is"],
    [
      "another device",
      types.pci,
      { maps: [{ node: "a", id: "1" }] },
      { maps: [{ node: "a", id: "2" }] },
      "its maps is",
    ],
  ];
  for (const [what, type, inputs, outputs, difference] of cases) {
    it(`${difference ? "refuses" : "knows"} ${what}`, () => {
      const found = differenceOf(resource(type, "x", inputs), outputs);
      assert.equal(found?.slice(0, difference?.length), difference);
    });
  }
});

describe("src/cli/progress: failed creations", () => {
  it("are recorded with their inputs until they are resolved", () => {
    const tracker = new Tracker();
    const state = { ...resource(types.vm, "lunacp03", vm), parent: "urn:parent", provider: "urn:provider::id" };
    const step = { op: "create", urn: state.urn, type: types.vm, provider: "", new: { ...state, id: "", outputs: {} } };
    for (const op of ["create", "update"]) {
      const metadata = { ...step, op } as never;
      tracker.take({ sequence: 1, timestamp: 1, resOpFailedEvent: { metadata, status: 0, steps: 1 } });
    }
    assert.deepEqual(tracker.failedCreates, [state]);
    tracker.clearFailures();
    assert.deepEqual([tracker.failedCreates, [...tracker.failed], tracker.errors], [[], [], []]);
  });
});

describe("src/cli/state-repair: creations with a lost response", () => {
  const folder = mkdtempSync(join(tmpdir(), "orrery-takeover-"));
  after(() => rmSync(folder, { recursive: true }));
  const options = { onEvent: () => {}, signal: new AbortController().signal };

  /**
   * A simulated engine with one state, whose refresh finds existing objects. Like the real one, it cannot import
   * pending operations.
   */
  class FakeStack extends MemoryStack {
    readonly notesFile = join(folder, "luna.pending.json");
    refreshed: string[] = [];
    there: Record<string, Bag>;
    reachable = true;

    constructor(resources: DeploymentResource[], there: Record<string, Bag>) {
      super({ version: 3, deployment: { resources } });
      this.there = there;
    }
    async refresh(urns: string[]) {
      if (!this.reachable) throw new Error("no route to host");
      this.refreshed.push(...urns);
      const resources = (this.stored.deployment?.resources ?? []).flatMap((each) => {
        const found = this.there[each.id ?? ""];
        if (!urns.includes(each.urn)) return [each];
        return found ? [{ ...each, outputs: found }] : [];
      });
      this.stored = { ...this.stored, deployment: { ...this.stored.deployment, resources } };
    }
    get ids() {
      return this.stored.deployment?.resources?.map(({ id }) => id);
    }
    get engine() {
      return this as unknown as EngineStack;
    }
  }

  const failed = resource(types.vm, "lunacp03", vm);

  it("become resources if the object exists and belongs to the stack; dependent ones are created after them", async () => {
    const stack = new FakeStack([vnet], { 102013: vm });
    const settled = await settleFailed(stack.engine, [failed], options);
    assert.deepEqual(settled, { adopted: [failed.urn], cleared: [], refused: [] });
    assert.deepEqual(stack.ids, ["vnet102", "102013"]);
    assert.deepEqual(stack.stored.deployment?.resources?.[1]?.dependencies, [vnet.urn]);
    assert.equal(existsSync(stack.notesFile), false);
  });

  it("remain failures if the object does not exist", async () => {
    const stack = new FakeStack([vnet], {});
    const settled = await settleFailed(stack.engine, [failed], options);
    assert.deepEqual(settled, { adopted: [], cleared: [failed.urn], refused: [] });
    assert.deepEqual(stack.ids, ["vnet102"]);
  });

  it("never adopt objects of other tools", async () => {
    const stack = new FakeStack([vnet], { 102013: { ...vm, name: "web" } });
    const { adopted, refused } = await settleFailed(stack.engine, [failed], options);
    assert.deepEqual(adopted, []);
    assert.deepEqual(refused, [
      'VM lunacp03 exists as 102013 but belongs to another tool: its name is "web", not "lunacp03"',
    ]);
    assert.deepEqual(stack.ids, ["vnet102"]);
  });

  it("keep the object that a replacement should have replaced", async () => {
    const old = resource(types.vm, "lunacp03", { ...vm, vmId: 7 }, { id: "7", outputs: vm });
    const stack = new FakeStack([old], { 7: vm, 102013: { ...vm, tags: [] } });
    await settleFailed(stack.engine, [failed], options);
    assert.deepEqual(stack.stored.deployment?.resources, [old]);
  });

  it("are ignored if they have no distinguishing inputs, contain secrets, or have a missing parent", async () => {
    const stack = new FakeStack([vnet], { 102013: vm });
    const command = resource("command:local/command:Command", "x", { create: "true" });
    const hidden = resource(types.vm, "lunacp02", { ...vm, initialization: { userAccount: "[secret]" } });
    const orphan = { ...failed, parent: "urn:pulumi:luna::orrery::orrery:index:TalosCluster::luna" };
    const settled = await settleFailed(stack.engine, [command, hidden, orphan], options);
    assert.deepEqual([settled.adopted, stack.refreshed], [[], []]);
  });

  it("are searched for by the next run if the search fails, regardless of its command", async () => {
    const stack = new FakeStack([vnet], { 102013: vm });
    stack.reachable = false;
    await assert.rejects(settleFailed(stack.engine, [failed], options), /no route/);
    assert.deepEqual(stack.ids, ["vnet102"]);
    await assert.rejects(settle(stack.engine, options), /no route/);
    stack.reachable = true;
    assert.deepEqual((await settle(stack.engine, options)).adopted, [failed.urn]);
    assert.deepEqual(stack.ids, ["vnet102", "102013"]);
    stack.refreshed = [];
    assert.deepEqual((await settle(stack.engine, options)).adopted, []);
    assert.deepEqual(stack.refreshed, []);
  });

  it("are searched for again after an interrupted search, unless others depend on them now", () => {
    const half = { ...failed, id: "102013", outputs: vm };
    const note = { resource: failed, type: "creating" };
    const state = (resources: DeploymentResource[]): ExportedState => ({ version: 3, deployment: { resources } });
    const open = withNotes(state([vnet, half]), [note]).deployment;
    assert.deepEqual([open?.resources, open?.pending_operations], [[vnet], [note]]);
    const user = resource("talos:machine/configurationApply:ConfigurationApply", "lunacp03", {}, { id: "x" });
    const used = withNotes(state([half, { ...user, dependencies: [half.urn] }]), [note]).deployment;
    assert.deepEqual([used?.resources?.length, used?.pending_operations], [2, []]);
  });
});
