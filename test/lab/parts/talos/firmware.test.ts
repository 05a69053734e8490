import assert from "node:assert/strict";
import { Reboot } from "../../../../src/features/hosts/operations/reboot.ts";
import { describeUpgrade } from "../../../../src/model/effects.ts";
import { openRig, type Rig } from "./operations-rig.ts";

describe("a system that only boots with kexec", () => {
  let rig: Rig;
  afterEach(() => rig.close());

  const workers = ["node21", "node22", "node23"];
  const waves = [["node11"], workers];
  const subjects = (kind: string) => rig.lab.records(kind).map(({ subject }) => subject);

  /** The workers are another model than the control plane node, and their firmware cannot boot a version. */
  async function open(from: string, talosVersion: string): Promise<void> {
    rig = await openRig(from, [11, 21, 22, 23]);
    for (const machine of workers.map(rig.machineOf)) {
      machine.hardware.productName = "PowerEdge R650";
      machine.bootFault = { talosVersion, reason: "no boot entry", isInFirmware: true };
    }
  }

  for (const [from, to] of [
    ["v1.12.4", "v1.12.5"],
    ["v1.13.8", "v1.13.9"],
  ]) {
    it(`stops an upgrade from ${from} at the first machine of its kind, and is on no other disk`, async () => {
      await open(from, to);
      const plan = describeUpgrade(await rig.upgrade({ to }, { waves }).preview());
      assert.match(plan, /: node11, node21, node22 \+ node23$/);
      await assert.rejects(rig.upgrade({ to }, { waves }).run(), /the upgrade boots node21 through its firmware/);
      assert.deepEqual([subjects("node.upgrade"), subjects("node.reboot")], Array(2).fill(["node11", "node21"]));
    });
  }

  it("is tried on one machine again after an interruption, and after the canaries", async () => {
    await open("v1.13.8", "v1.13.10");
    await rig.upgrade({ to: "v1.13.9" }, { isNew: (name) => !["node11", "node21"].includes(name) }).run();
    const plan = describeUpgrade(await rig.upgrade({ to: "v1.13.9" }, { waves }).preview());
    assert.match(plan, /: node22, node23$/);
  });

  it("leaves the disk when the user selects the previous one in the boot menu, and reverts the release", async () => {
    await open("v1.13.8", "v1.13.9");
    await assert.rejects(rig.upgrade({ to: "v1.13.9" }, { waves }).run());
    const { machines } = rig.lab.talos.api;
    const machine = rig.machineOf("node21");
    machines.selectPrevious(machine);
    await rig.lab.world.clock.sleep(120_000);
    await rig.upgrade({}, { waves }).run();
    assert.equal(await rig.upgrade({}, { waves }).preview(), undefined);

    machines.reboot(machine, "power cut", "powercycle");
    await rig.lab.world.clock.sleep(120_000);
    assert.deepEqual([machine.phase, machine.installed?.talosVersion], ["running", "v1.13.8"]);
  });

  it("is not started with kexec by a reboot, after the user has selected the previous one in the boot menu", async () => {
    await open("v1.13.8", "v1.13.9");
    await assert.rejects(rig.upgrade({ to: "v1.13.9" }, { waves }).run());
    rig.lab.talos.api.machines.selectPrevious(rig.machineOf("node21"));
    await rig.lab.world.clock.sleep(120_000);
    await assert.rejects(new Reboot(rig.options).run("node21"), /node21 was rebooted but is not healthy/);
  });

  it("passes `reboot`, and fails `reboot --power-cycle` on bare metal", async () => {
    await open("v1.13.8", "v1.13.8");
    await new Reboot(rig.options).run("node21");
    const restarts = { vmOf: () => undefined };
    await assert.rejects(
      new Reboot({ ...rig.options, restarts }).run("node21"),
      /node21 was rebooted but is not healthy/,
    );
  });
});
