import assert from "node:assert/strict";
import { addressesOf } from "../../../src/lab/talos/machines.ts";
import { withPulumi } from "../support/automation.ts";
import { TestSite } from "../support/site.ts";

const mac = (end: number) => `02:00:00:00:00:${end}`;
const at = (end: number) => `10.0.60.${end}`;

describe("bare metal that is not where the state says", () => {
  const site = TestSite.onBareMetal();
  after(() => site.remove());

  const entry = (name: string, suffix: number) => ({
    ...{ name, suffix, role: name === "plane" ? "controlplane" : "worker", releaseExtensions: false },
    ...{ macAddress: mac(suffix), maintenanceAddress: at(100 + suffix), installDisk: { serial: `S${suffix}` } },
  });
  const edit = (change) => site.edit("home", ({ metal }) => change(metal));
  const set = (name: string, keys: object) =>
    edit((metal) =>
      Object.assign(
        metal.find((each) => each.name === name),
        keys,
      ),
    );
  const machine = (end: number) => site.world().parts.talos?.machines[`metal/${mac(end)}`] ?? assert.fail();
  const up = () => site.succeed("up home --only");

  async function loseAnswer(line: string, subject: string) {
    const faults = [{ token: "ConfigurationApply", operation: "create", subject, kind: "lost" as const }];
    const { stacks } = await site.run(line, undefined, { faults });
    assert.match(JSON.stringify(stacks.at(-1)?.failure ?? ""), /injected fault/);
    await site.pass(300);
  }

  /** The disks move to a machine with another MAC address and lease. */
  async function newMainboard(before: number, after: number, lease = at(100 + after)) {
    site.changeWorld((world) => {
      const text = JSON.stringify(world.parts).replaceAll(`metal/${mac(before)}`, `metal/${mac(after)}`);
      Object.assign(world.parts, JSON.parse(text));
      world.parts.talos.machines[`metal/${mac(after)}`].hardware.addresses = [lease];
    });
    await site.pass(120);
    assert.deepEqual(addressesOf(machine(after)), [lease]);
  }

  async function effectsOf(run: () => Promise<unknown>): Promise<string[]> {
    const mark = site.mark();
    await run();
    const effects = site.recordsSince(mark).filter(({ kind }) => /^node\.(install|reset|reboot)$/.test(kind));
    return effects.map(({ kind, subject }) => `${kind} ${subject}`);
  }

  it("resets the only machine of a destroyed cluster, whose first answer was lost", async () => {
    site.edit("home", (config) => {
      const metal = [entry("plane", 11)];
      Object.assign(config, { addons: {}, rollout: { healthTimeoutSeconds: 240 }, metal, protect: false });
    });
    await loseAnswer("up home", "plane");
    assert.ok((await effectsOf(() => site.succeed("destroy home --yes"))).includes("node.reset plane"));
    await site.pass(120);
  });

  it("resets it with plain `pulumi destroy` too, after a first `up` has failed twice", async () => {
    await loseAnswer("up home", "plane");
    const faults = [{ provider: "command", operation: "create", kind: "error" as const }];
    for (const _ of [1, 2]) assert.equal((await site.run("up home --only", undefined, { faults })).ok, false);
    const destroy = async () =>
      assert.deepEqual(await withPulumi(site, "home", (stack, all) => stack.destroy({ ...all, runProgram: true })), []);
    assert.deepEqual(await effectsOf(destroy), ["node.reset plane"]);
    await site.pass(120);
  });

  it("finishes a first configuration whose answer was lost, before and after the bootstrap", async () => {
    await loseAnswer("up home", "plane");
    assert.deepEqual(addressesOf(machine(11)), [at(11)]);
    assert.deepEqual(await effectsOf(up), []);
    edit((metal) => metal.push(entry("worker", 21)));
    await loseAnswer("up home --only", "worker");
    edit((metal) => metal.pop());
    assert.match(String((await up()).home?.warnings), /worker is still in the cluster, but not in the state/);
    edit((metal) => metal.push(entry("worker", 21)));
    assert.deepEqual(await effectsOf(up), []);
    assert.deepEqual((await site.succeed("preview home --only")).home?.changes, []);
  });

  it("finds a worker with a new mainboard, and configures no other node at its address", async () => {
    await newMainboard(21, 31);
    edit((metal) => metal.push({ ...entry("spare", 22), maintenanceAddress: at(131) }));
    await assert.rejects(up(), /spare was not installed: the machine at 10.0.60.131 is the node worker; correct/);
    edit((metal) => metal.pop());

    set("worker", { maintenanceAddress: at(131) });
    const { stacks } = await site.run("status home");
    assert.match(String(stacks.at(-1)?.warnings), /worker runs at 10.0.60.131 instead of 10.0.60.21/);
    assert.match(String((await up()).home?.warnings), /worker runs at 10.0.60.131 instead of 10.0.60.21/);
    set("worker", { macAddress: mac(30) });
    await assert.rejects(up(), /it has no network interface 02:00:00:00:00:30.*available: .*00:31/);

    set("worker", { macAddress: mac(31) });
    assert.deepEqual(await effectsOf(up), ["node.reboot worker"]);
    assert.deepEqual(addressesOf(machine(31)), [at(21)]);
  });

  it("finds the only control plane node with a new mainboard", async () => {
    await newMainboard(11, 32);
    set("plane", { macAddress: mac(32), maintenanceAddress: at(132) });
    assert.deepEqual(await effectsOf(up), ["node.reboot plane"]);
    assert.deepEqual(addressesOf(machine(32)), [at(11)]);
    assert.deepEqual((await site.succeed("preview home --only")).home?.changes, []);
  });

  it("replaces such a node where it runs", async () => {
    await newMainboard(31, 33);
    set("worker", { macAddress: mac(33), maintenanceAddress: at(133) });
    assert.ok((await effectsOf(() => site.replace("home", "worker"))).includes("node.reset worker"));
    assert.deepEqual(addressesOf(machine(33)), [at(21)]);
  });

  it("resets a removed node at the address in its record", async () => {
    await newMainboard(33, 34, at(133));
    edit((metal) => metal.pop());
    assert.ok((await effectsOf(up)).includes("node.reset worker"));
  });

  it("resets both kinds of machines in a destroy", async () => {
    edit((metal) => metal.push(entry("late", 23)));
    await loseAnswer("up home --only", "late");
    await newMainboard(32, 35);
    set("plane", { maintenanceAddress: at(135) });
    const effects = await effectsOf(() => site.succeed("destroy home --yes"));
    assert.deepEqual(effects.filter((each) => each.includes("reset")).sort(), ["node.reset late", "node.reset plane"]);
  });
});
