import assert from "node:assert/strict";
import { Reboot } from "../../../../src/features/hosts/operations/reboot.ts";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import { Gate } from "../../../../src/operations/gate/gate.ts";
import { openRig, type Rig } from "./operations-rig.ts";

describe("a power cycle", () => {
  let rig: Rig;
  afterEach(() => rig.close());

  async function hang(suffixes: number[], ...names: string[]): Promise<void> {
    rig = await openRig("v1.13.9", suffixes);
    // The lab registers the nodes at the first request.
    await new LiveCluster(rig.options.cluster).kubernetes.nodes();
    for (const name of names) rig.lab.talos.power.powerOff(rig.machineOf(name).hardware.key);
    await rig.lab.world.clock.sleep(120_000);
  }

  function cycle(name: string): Promise<void> {
    const start = async (): Promise<void> => rig.lab.talos.power.powerOn(rig.machineOf(name).hardware);
    const gate = new Gate({ ...rig.options, healthTimeoutSeconds: 300 });
    return gate.restart(name, "was restarted", start, { staysSame: true, cutsPower: true });
  }

  it("helps one of two control planes that hangs, and leaves the other one running", async () => {
    await hang([11, 12], "node12");
    await assert.rejects(cycle("node11"), /no control plane has a healthy etcd member/);
    await cycle("node12");
    assert.deepEqual(rig.logged, ["node12 is not drained, because it does not answer"]);
  });

  it("helps each of several nodes that hang, but no ready node meanwhile", async () => {
    await hang([11, 21, 22, 23], "node21", "node22");
    await assert.rejects(cycle("node23"), /node21/);
    await cycle("node21");
    await cycle("node22");
  });

  it("is refused without a wait for one of two control planes that both work", async () => {
    await hang([11, 12, 21]);
    const reboot = new Reboot({ ...rig.options, endpoint: "fd00:102::10", retry: "reboot" });
    await assert.rejects(
      reboot.order(["node21", "node12"]),
      /rebooted, because etcd has two members, .* without node12;/,
    );
    assert.deepEqual(await reboot.order(["node21"]), ["node21"]);
    rig.lab.talos.power.powerOff(rig.machineOf("node12").hardware.key);
    assert.deepEqual(await reboot.order(["node12"]), ["node12"]);
  });

  it("is refused if no control plane of several answers", async () => {
    await hang([11, 12], "node11", "node12");
    await assert.rejects(cycle("node11"), /no control plane has a healthy etcd member/);
  });
});
