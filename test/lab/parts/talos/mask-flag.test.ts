import assert from "node:assert/strict";
import { describeUpgrade } from "../../../../src/model/effects.ts";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import { openRig, type Rig } from "./operations-rig.ts";

describe("an upgrade to Talos 1.14 of control planes with the flag node-cidr-mask-size", () => {
  const names = ["node11", "node12", "node13"];
  const legacy = { cluster: { controllerManager: { extraArgs: { "node-cidr-mask-size": "25" } } } };
  let rig: Rig;
  beforeEach(async () => {
    rig = await openRig("v1.13.9", [11, 12, 13]);
    for (const name of names) await rig.change(name, legacy);
    await rig.upgrade({ kubernetes: "1.32.10" }).run();
  });
  afterEach(() => rig.close());

  const upgrade = () => rig.upgrade({ to: "v1.14.1", kubernetes: "1.32.10" });
  const flags = () =>
    new LiveCluster(rig.options.cluster).connect().then(async ({ talosctl }) => {
      const texts = await Promise.all(rig.options.cluster.nodes.map((node) => talosctl.machineConfiguration(node)));
      return texts.map((text) => text.match(/node-cidr-mask-size.*/g)?.join());
    });

  it("replaces the flag on all of them before the first one boots it, and continues after a failure", async () => {
    assert.match(
      await upgrade().preview().then(describeUpgrade),
      /Flags +node-cidr-mask-size is replaced first, without a reboot: node1/,
    );
    const failOn = (provider: string, operation: string, subject?: string) =>
      rig.lab.world.faults.add({ provider, operation, subject, kind: "error", message: "error: no", times: 1 });
    failOn("talosctl", "apply-config", rig.options.cluster.nodes[2]?.address);
    await assert.rejects(upgrade().run(), /has stopped: node13 was not changed/);
    failOn("kubectl", "drain");
    await assert.rejects(upgrade().run(), /has stopped/);
    assert.deepEqual(rig.events("node.reboot"), []);
    assert.deepEqual(await flags(), Array(3).fill('node-cidr-mask-size-ipv4: "25"'));

    await upgrade().run();
    assert.deepEqual(
      names.map((name) => rig.machineOf(name).installed?.talosVersion),
      Array(3).fill("v1.14.1"),
    );
  });
});

describe("a control plane with Talos 1.14", () => {
  it("has no working controller manager with node-cidr-mask-size, but with the flag of its family", async () => {
    const flag = (name: string) => ({ cluster: { controllerManager: { extraArgs: { [name]: "24" } } } });
    const rig = await openRig("v1.14.1", [11]);
    try {
      await assert.rejects(rig.change("node11", flag("node-cidr-mask-size")), /controller manager .*leader/);
      await rig.change("node11", flag("node-cidr-mask-size-ipv4"));
    } finally {
      rig.close();
    }
  });
});
