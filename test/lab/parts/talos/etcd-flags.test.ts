import assert from "node:assert/strict";
import { NodeChanges } from "../../../../src/operations/gate/node-changes.ts";
import { openRig, type Rig } from "./operations-rig.ts";

describe("a misspelled flag of etcd on nodes of the lab", () => {
  let rig: Rig;
  afterEach(() => rig.close());
  const withFlag = (flag: string) => ({ cluster: { etcd: { extraArgs: { [flag]: "5000" } } } });
  const typo = withFlag("election-timout");
  const names = ["node11", "node12", "node13"];
  const voters = () => names.filter((name) => rig.lab.talos.api.etcd.votes(rig.machineOf(name)));
  const hasTypo = (name: string) => rig.lab.talos.api.activeConfiguration(rig.machineOf(name)).includes("timout");

  async function applyTypo(name: string): Promise<void> {
    const configuration = await rig.optionsWith(typo).machineConfiguration(name);
    await rig.lab.world.clock.hold(rig.lab.talos.api.apply(rig.machineOf(name), configuration));
  }

  it("stops at the first of five control planes, although the quorum would allow a second", async () => {
    rig = await openRig("v1.13.9", [11, 12, 13, 14, 15]);
    await assert.rejects(rig.change("node12", typo), /node12 is booting, and its etcd is not healthy/);
    await assert.rejects(rig.change("node13", typo), /node13 was not changed.*node12/);
    await rig.change("node12", withFlag("election-timeout"));
    assert.deepEqual(voters(), names);
  });

  it("reaches no second control plane if a run was killed before the reboot", async () => {
    rig = await openRig("v1.13.9", [11, 12, 13]);
    await new NodeChanges(rig.optionsWith(typo)).before("node12");
    await applyTypo("node12");
    await assert.rejects(rig.change("node13", typo), /node12 was rebooted but is not healthy/);
    assert.deepEqual(names.filter(hasTypo), ["node12"]);
    await rig.change("node12");
    assert.deepEqual(voters(), names);
  });

  it("is corrected after a power failure has stopped all members", async () => {
    rig = await openRig("v1.13.9", [11, 12, 13]);
    for (const name of names) await applyTypo(name);
    assert.deepEqual(voters(), names);
    for (const name of names) rig.lab.talos.api.machines.reboot(rig.machineOf(name), "power failure");
    await rig.lab.world.clock.sleep(120_000);
    assert.deepEqual(voters(), []);
    await assert.rejects(rig.change("node11", withFlag("electon-timeout")), /etcd does not start/);
    for (const name of names) await rig.change(name);
    assert.deepEqual(voters(), names);
  });

  it("does not reboot a running member that waits for the others", async () => {
    rig = await openRig("v1.13.9", [11, 12, 13]);
    for (const name of names.slice(1)) rig.lab.talos.api.machines.powerOff(rig.machineOf(name).hardware.key);
    await assert.rejects(rig.change("node11", typo), /node11 was not changed.*no control plane has a healthy etcd/);
    assert.deepEqual(rig.events("node.reboot"), []);
  });
});
