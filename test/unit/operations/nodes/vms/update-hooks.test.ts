import assert from "node:assert/strict";
import { preflightGuardsOf } from "../../../../../src/operations/hooks/guard-hooks.ts";
import { vmHooks } from "../../../../../src/operations/nodes/vms/update-hooks.ts";
import { emptied } from "../../../../../src/proxmox/vms/vm-changes.ts";
import { logged } from "../../../../support/logged.ts";
import { runMocked } from "../../../../support/mocks.ts";
import { vmGates } from "../../../../support/vm-gates.ts";

const disk = (number: number, size = 8, datastoreId = "lvm") => ({ interface: `scsi${number}`, datastoreId, size });
const vm = {
  ...{ name: "wk", vmId: 7, nodeName: "a", started: true, rebootAfterUpdate: true, memory: { dedicated: 4096 } },
  ...{ disks: [disk(0), disk(1)], networkDevices: [{ bridge: "vmbr0" }], initialization: { datastoreId: "lvm" } },
};
const volumes = { scsi0: "lvm:vm-7-disk-0,size=8G", scsi1: "lvm:vm-7-disk-1,size=8G" };
const bootImage = `local:iso/talos-v1.13.9-${"0".repeat(64)}-nocloud.iso`;

const memory = { memory: { dedicated: 8192 } };
const grown = { disks: [disk(0), disk(1, 16)] };
const oneDisk = { disks: [disk(0)] };
const vlan = { networkDevices: [{ bridge: "vmbr0", vlanId: 5 }] };
const toHostB = { nodeName: "b" };
const toNfs = { initialization: { datastoreId: "nfs" } };
const off = { started: false };
const noAgent = { rebootAfterUpdate: false };
const imported = { isImported: () => true };
const seenAs = (live: object, more = {}) => ({
  deployedNode: () => ({ host: "a", address: "10.0.0.21", live: { host: "a", ...live }, ...more }),
});
const withImage = { drives: { read: async () => bootImage } };

interface Situation {
  /** How the stored VM differs from the usual one. */
  old?: object;
  /** How the previous inputs differ from the stored VM. */
  inputs?: object;
  next?: object;
  /** The VM in Proxmox VE, or why it cannot be read. */
  config?: object;
  gates?: Record<string, object>;
  /** The step that fails. */
  fails?: string;
  /** The step during which another task locks the VM. */
  locks?: string;
}

/** Returns the hooks of VMs, and the steps that they take. */
function hooksIn({ old: stored, inputs, next: change, config: more, gates = {}, fails, locks }: Situation) {
  const steps: string[] = [];
  const config: Record<string, unknown> = { ...volumes, ...more };
  const take = async (step: string): Promise<void> => {
    steps.push(step);
    if (step === locks) config.lock = "snapshot";
    if (step === fails) throw new Error(`${step} has failed`);
  };
  const oldOutputs = { ...vm, ...stored };
  const newInputs = { ...oldOutputs, ...change };
  const operations = {
    options: {},
    empty: async () => "timeoutShutdownVm" in newInputs && !newInputs.started && take("empty").then(() => true),
    diskGate: { before: () => take("detach volumes"), after: () => take("allow volumes") },
    changes: {
      beforeMachine: (_: string, { isDrained }) => take(isDrained ? "drain" : "check health"),
      after: () => take("wait for the node"),
    },
  };
  const api = {
    async call(_: string, path: string) {
      if (more instanceof Error) throw more;
      return path.includes("/config") ? { ...config } : [];
    },
    run: (_: string, __: string, body: { delete: string }) => take(`delete ${body.delete}`),
  };
  const hooks = vmHooks(
    "x",
    vmGates({
      api,
      site: { stack: "x", storages: { local: { shared: false } } },
      step: (work) => work(operations),
      end: () => take("end"),
      machineOf() {},
      drainsForDisks: async () => true,
      describeDrain: () => take("describe the drain"),
      bootImageOn: (host: string) => `image of ${host}`,
      apartRule: { allowMove: (id: number, host: string) => take(`allow ${id} on ${host}`) },
      haMembership: { keep: async () => () => take("restore HA") },
      ...gates,
      drives: { read: async () => "none", insert: (_, file: string) => take(`insert ${file}`), ...gates.drives },
    }),
  );
  const args = { name: "wk", oldInputs: { ...oldOutputs, ...inputs }, oldOutputs, newInputs, newOutputs: newInputs };
  const call = (event: string, other = {}) => hooks[event][0].callback({ ...args, ...other });
  return { steps, config, call, early: () => preflightGuardsOf(hooks.beforeUpdate)[0](args) };
}

async function inUp(situation: Situation, work: (hooks: ReturnType<typeof hooksIn>) => Promise<void>) {
  return logged(() => runMocked(() => work(hooksIn(situation))));
}

async function preview(situation: Situation): Promise<{ text: string; steps: string[] }> {
  let steps: string[] = [];
  const program = async (): Promise<void> => {
    const hooks = hooksIn(situation);
    await hooks.call("beforeUpdate");
    steps = hooks.steps;
  };
  const text = (await logged(() => runMocked(program, {}, "x", {}, true))).join("\n");
  return { text, steps };
}

describe("the update of a VM", () => {
  const restart = "drain, UPDATE, wait for the node";
  const interruption = "check health, UPDATE, wait for the node";
  const migration = "check health, allow 7 on b, UPDATE, restore HA, wait for the node";
  const ofDisks = "detach volumes, UPDATE, allow volumes";
  const ofBoth = "detach volumes, drain, UPDATE, wait for the node, allow volumes";
  const hasPair = { pairProblem: async () => "etcd has only two members" };
  const inUse = { diskUse: async () => [{}, { objection: { kind: "refusal", text: "Ceph uses it" } }, {}] };

  const allowed: [string, Situation, steps: string, previewed?: RegExp][] = [
    ["new tags", { next: { tags: ["a"] }, gates: { ...hasPair, ...inUse, ...withImage, ...seenAs({}) } }, "UPDATE"],
    ["more memory", { next: memory }, restart, /changes .*hardware/],
    ["memory that was changed by hand", { old: memory, inputs: vm, next: vm }, restart, /changes .*hardware/],
    ["a setting that Orrery does not know", { next: { futureSetting: "1" } }, restart, /changes .*hardware/],
    ["more memory without a guest agent", { old: noAgent, next: memory }, "UPDATE", /power cycle.* no guest agent/],
    ["more memory for a VM that is off", { old: off, next: memory, gates: seenAs({ isRunning: false }) }, "UPDATE"],
    [
      "more memory for a VM that was started since the refresh",
      { old: off, next: memory, gates: seenAs({ isRunning: true }) },
      restart,
      /hardware/,
    ],
    [
      "more memory for an imported VM",
      { old: noAgent, next: memory, gates: imported },
      "UPDATE",
      /power cycle.* is imported/,
    ],
    ["the provider's defaults for an imported VM", { old: noAgent, next: { bios: "ovmf" }, gates: imported }, "UPDATE"],
    ["an imported VM that may restart", { next: { bios: "ovmf" }, gates: imported }, restart, /hardware/],
    [
      "a disk that leaves the inputs of an imported VM",
      { next: oneDisk, gates: { ...imported, ...inUse } },
      ofDisks,
      /disks/,
    ],
    ["another VLAN", { next: vlan }, interruption, /NIC, with a few seconds/],
    ["a larger disk", { next: grown }, ofDisks, /a larger disk/],
    ["a new disk", { next: { disks: [...vm.disks, disk(2)] } }, ofDisks, /changes disks/],
    ["a larger disk and more memory", { next: { ...grown, ...memory } }, ofBoth, /hardware/],
    [
      "a larger disk whose options were changed by hand",
      { next: grown, config: { scsi1: `${volumes.scsi1},aio=native` } },
      ofBoth,
      /hardware/,
    ],
    ["new tags beside such a disk", { next: { tags: [] }, config: { scsi1: `${volumes.scsi1},aio=native` } }, "UPDATE"],
    ["a move to another host", { next: toHostB, gates: seenAs({ isRunning: true }) }, migration, /host a -> b/],
    [
      "a move with the boot image in its drive",
      { next: toHostB, gates: { ...withImage, ...seenAs({}) } },
      `insert none, ${migration}`,
      /host a -> b/,
    ],
    ["a move of a VM that is off", { old: off, next: toHostB }, "allow 7 on b, UPDATE, restore HA"],
    [
      "the stop of a node that is replaced",
      { next: { ...emptied, ...vlan }, gates: hasPair },
      "empty, UPDATE",
      /changes/,
    ],
    [
      "the start of a node that is replaced",
      { old: emptied, next: { started: true }, gates: seenAs({ isRunning: true }, { isEmptied: true }) },
      "insert image of a, UPDATE",
    ],
    ["a node that stays off after it was emptied", { old: emptied }, "empty, UPDATE"],
    [
      "a running VM after a failed move to another storage",
      { inputs: toNfs, gates: seenAs({ isRunning: true }) },
      restart,
      /hardware/,
    ],
    [
      "a VM that a refresh has found off after such a move",
      { old: off, inputs: toNfs, gates: seenAs({ isRunning: false }) },
      "UPDATE",
    ],
    ["a VM that a user has stopped", { next: { tags: [] }, gates: seenAs({ isRunning: false }) }, "UPDATE"],
    [
      "an imported VM whose user has moved its drive",
      { old: noAgent, inputs: toNfs, next: toNfs, gates: { ...imported, ...seenAs({ isRunning: false }) } },
      "UPDATE",
    ],
  ];
  for (const [name, situation, expected, previewed] of allowed) {
    it(`for ${name}: ${expected}`, async () => {
      await inUp(situation, async ({ call, early, steps }) => {
        assert.deepEqual(await early(), { kind: "allowed" });
        await call("beforeUpdate");
        steps.push("UPDATE");
        await call("afterUpdate");
        assert.equal(steps.join(", "), expected);
      });
      const { text, steps } = await preview(situation);
      if (previewed) assert.match(text, previewed);
      else assert.doesNotMatch(text, /changes |locked|warning/);
      if (!expected.includes("empty"))
        assert.deepEqual(steps, /drain|detach/.test(expected) ? ["describe the drain"] : []);
    });
  }

  const refused: [string, Situation, RegExp][] = [
    [
      "a refresh has read a VM at another endpoint",
      { next: toHostB, gates: { areSeparate: ([a, b]) => a !== b } },
      /mistaken the VM "wk" on a/,
    ],
    ["its host is offline", { next: memory, gates: seenAs({ isOffline: true }) }, /its host a is offline/],
    ["it was moved by hand", { next: memory, gates: seenAs({ host: "c" }) }, /it was moved to c/],
    [
      "it would lose its TPM",
      { old: { tpmState: { datastoreId: "lvm" } }, next: { tpmState: undefined } },
      /cannot remove the TPM/,
    ],
    [
      "its drive must move, and it has no guest agent",
      { old: noAgent, next: toNfs },
      /only moves to nfs while the VM is off/,
    ],
    [
      "it must move with a user's local image",
      { next: toHostB, gates: { ...seenAs({}), drives: { read: async () => "local:iso/a.iso" } } },
      /CD drive contains/,
    ],
    ["it must move before it has installed Talos", { next: toHostB, gates: withImage }, /CD drive contains/],
    ["the node uses a removed disk", { next: oneDisk, gates: inUse }, /: Ceph uses it$/m],
    [
      "another disk has taken the place of a recorded one",
      { next: oneDisk, gates: { recordOf: () => ({ disks: [] }) } },
      /would detach or take over scsi1/,
    ],
    ["etcd would lose its quorum in a restart", { next: memory, gates: hasPair }, /only two members/],
    ["etcd would lose its quorum without the network", { next: vlan, gates: hasPair }, /only two members/],
  ];
  for (const [name, situation, reason] of refused) {
    it(`is refused before the first step if ${name}`, async () => {
      await inUp(situation, async ({ call, early, steps }) => {
        const { kind, text } = await early();
        assert.equal(kind, "refused");
        assert.match(text, reason);
        await assert.rejects(call("beforeUpdate"), reason);
        assert.deepEqual(steps, []);
      });
      assert.match((await preview(situation)).text, new RegExp(`changes .*${reason.source.replace(/^: |\$/g, "")}`));
    });
  }

  it("is refused if a failed move to another storage has left the VM off", () =>
    inUp({ inputs: toNfs, gates: seenAs({ isRunning: false }) }, ({ call }) =>
      assert.rejects(call("beforeUpdate"), /is off after an unfinished move/),
    ));

  it("changes no disk of a VM that cannot be read", async () => {
    const situation = { next: grown, config: new Error("no route") };
    await inUp(situation, async ({ call, early }) => {
      assert.equal((await early()).kind, "unknown");
      await assert.rejects(call("beforeUpdate"), /wk was not changed: cannot check its VM: no route/);
    });
    assert.match((await preview(situation)).text, /warning: wk: cannot check its VM: no route/);
  });

  it("does not refuse a run for a VM that it leaves alone, or only stops", async () => {
    for (const next of [{}, { ...emptied, ...memory }])
      await inUp({ next, gates: seenAs({ isOffline: true }) }, async ({ early }) =>
        assert.equal((await early()).kind, "allowed"),
      );
  });

  const interrupted: [string, Situation, RegExp, steps: string][] = [
    [
      "the VM is locked",
      { next: { tags: [] }, config: { lock: "clone" } },
      /not changed, because its VM is locked/,
      "",
    ],
    ["the VM is locked during the drain", { next: memory, locks: "drain" }, /is locked/, "drain, wait for the node"],
    [
      "the drain fails",
      { next: { ...grown, ...memory }, fails: "drain" },
      /drain has failed/,
      "detach volumes, drain, allow volumes",
    ],
  ];
  for (const [name, situation, reason, expected] of interrupted) {
    it(`undoes its steps if ${name}`, () =>
      inUp(situation, async ({ call, steps }) => {
        await assert.rejects(call("beforeUpdate"), reason);
        assert.equal(steps.join(", "), expected);
      }));
  }

  it("undoes its steps once, and is not retried, if the provider fails", () =>
    inUp({ next: memory }, async ({ call, steps }) => {
      await call("beforeUpdate");
      assert.deepEqual([await call("onError"), await call("onError")], [false, false]);
      assert.equal(steps.join(", "), "drain, wait for the node, end, end");
    }));

  it("fails if the node does not return, after it has allowed volumes again", () =>
    inUp({ next: { ...grown, ...memory }, fails: "wait for the node" }, async ({ call, steps }) => {
      await call("beforeUpdate");
      await assert.rejects(call("afterUpdate"), /wait for the node has failed/);
      assert.equal(steps.at(-1), "allow volumes");
    }));

  it("interrupts one node at a time, and does not drain one that was locked in the meantime", () =>
    inUp({ next: memory }, async ({ call, steps, config }) => {
      await call("beforeUpdate");
      const second = call("beforeUpdate", { name: "wk2" });
      await call("beforeUpdate", { name: "wk3", newInputs: vm });
      config.lock = "snapshot";
      await call("afterUpdate");
      await assert.rejects(second, /wk2 was not changed, because its VM is locked/);
      assert.equal(steps.join(", "), "drain, wait for the node");
    }));

  for (const [allowDataLoss, isDeleted] of [
    [["wk/scsi1"], true],
    [["other/scsi1", "wk/scsi2"], false],
  ] as const) {
    it(`${isDeleted ? "deletes" : "keeps"} a detached volume with allowDataLoss: ${allowDataLoss}`, async () => {
      const situation = { next: oneDisk, gates: { allowDataLoss } };
      const lines = await inUp(situation, async ({ call, steps, config }) => {
        await call("beforeUpdate");
        config.unused0 = "lvm:vm-7-disk-1";
        await call("afterUpdate");
        assert.equal(steps.includes("delete unused0"), isDeleted);
      });
      const warning = "warning: the VM of wk loses the disk scsi1 (8 GiB on lvm)";
      assert.deepEqual(lines, [warning]);
      assert.ok((await preview(situation)).text.includes(warning));
    });
  }

  it("warns about a volume that the provider has not detached", async () => {
    const lines = await inUp({ next: oneDisk, gates: { allowDataLoss: ["wk/scsi1"] } }, async ({ call }) => {
      await call("beforeUpdate");
      await call("afterUpdate");
    });
    assert.match(lines.join("\n"), /cannot delete the volume lvm:vm-7-disk-1/);
  });

  it("fails if the provider has only read what an earlier update did not change", () =>
    inUp({ old: memory }, ({ call }) => assert.rejects(call("afterUpdate", { newOutputs: vm }), /run `up` again/)));

  it("is previewed with its values, a backup that delays it, and no drain on a node without volumes", async () => {
    assert.match((await preview({ next: memory })).text, /old and new values:\n.*memory/);
    assert.match((await preview({ config: { lock: "backup" } })).text, /locked by a backup/);
    const { text, steps } = await preview({ next: grown, gates: { drainsForDisks: async () => false } });
    assert.deepEqual([/a larger disk/.test(text), /drain/.test(text), steps], [true, false, []]);
  });
});
