import assert from "node:assert/strict";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import { install } from "../../../../src/operations/configuration/first-configuration.ts";
import { CatchUp } from "../../../../src/operations/upgrade/catch-up.ts";
import { reinstall } from "../../../../src/operations/upgrade/reinstall.ts";
import { Upgrade } from "../../../../src/operations/upgrade/upgrade.ts";
import { installerOf, openRig, type Rig } from "./operations-rig.ts";

describe("a machine that has kept an older Talos", () => {
  let rig: Rig;
  afterEach(() => rig.close());

  const goal = (talos: string) => ({ talos, kubernetes: "1.31.4", installer: installerOf(talos), form: "v1.12" });

  /** Returns the options of a new run, which knows nothing of earlier ones. */
  function runFor(talos: string, more = {}) {
    const { options } = rig.upgrade({ to: talos, ...more });
    const nodes = options.cluster.nodes.map((node) => ({ ...node, macAddresses: [], system: goal(talos) }));
    const cluster = { ...options.cluster, nodes };
    return { options: { ...options, cluster }, nodes, tools: new LiveCluster(cluster) };
  }

  async function configureAgain(talos: string, more = {}, beforeInstall = () => {}): Promise<void> {
    rig.lab.talos.api.machines.wipe(rig.machineOf("node21"));
    await rig.lab.world.clock.sleep(60_000);
    beforeInstall();
    await rig.lab.world.clock.sleep(60_000);
    const { options, nodes, tools } = runFor(talos, more);
    await tools
      .connect()
      .then(async (each) => install(nodes[1], nodes[1], await options.machineConfiguration("node21"), each));
    await rig.lab.world.clock.sleep(120_000);
  }

  async function up(talos: string, obstacle?: string): Promise<string[]> {
    const { options, tools } = runFor(talos);
    const catchUp = new CatchUp({
      ...options,
      systems: { nodes: new Map([["node21", { ...goal(talos), isDeployed: true }]]), isRefreshed: false, obstacle },
      upgrade: (_, scope) => new Upgrade({ ...options, ...scope, isNew: (name) => name !== "node21" }).run(),
      report: () => {},
    });
    const behind = await catchUp.find(await tools.kubernetes.nodes());
    if (behind.length > 0) await catchUp.run(behind);
    catchUp.requireFinished();
    return behind.map(({ name }) => name);
  }

  it("is upgraded by a later run, if the one that has configured it ends early", async () => {
    rig = await openRig("v1.12.4", [11, 21]);
    assert.deepEqual(await up("v1.12.5"), []);
    await configureAgain("v1.12.5");
    await assert.rejects(
      up("v1.12.5", "pve01 is in maintenance"),
      /not all new nodes .* node21 runs Talos v1.12.4 .*pve01/,
    );
    assert.deepEqual([await up("v1.12.5"), await up("v1.12.5")], [["node21"], []]);
    const machine = rig.machineOf("node21");
    assert.equal(machine.installed?.talosVersion, "v1.12.5");
    assert.doesNotMatch(rig.lab.talos.api.activeConfiguration(machine), /catching-up/);
  });

  function bootFromNetwork(name: string, machine = rig.machineOf(name)): void {
    const system = { talosVersion: "v1.12.5", image: installerOf("v1.12.5"), platform: "metal" };
    rig.lab.talos.api.machines.bootFromNetwork(machine, system);
  }

  it("gets the planned system on its disk, if it has booted that one from the network", async () => {
    rig = await openRig("v1.12.4", [11, 21]);
    const machine = rig.machineOf("node21");
    await configureAgain("v1.12.5", {}, () => bootFromNetwork("node21", machine));
    assert.deepEqual([await up("v1.12.5"), await up("v1.12.5")], [["node21"], []]);
    assert.equal(machine.installed?.talosVersion, "v1.12.5");
  });

  it("gets it in a new cluster too, even if another run has configured it", async () => {
    rig = await openRig("v1.12.4", [11, 12]);
    bootFromNetwork("node12");
    await rig.lab.world.clock.sleep(120_000);
    const { options, nodes, tools } = runFor("v1.12.5");
    const run = () => tools.connect().then((each) => reinstall([nodes[1]], options, each));
    assert.deepEqual([await run(), await run()], [true, false]);
    assert.equal(rig.machineOf("node12").installed?.talosVersion, "v1.12.5");
  });

  it("needs no reboot if it has booted the planned system from its disk", async () => {
    rig = await openRig("v1.12.4", [11, 21]);
    await configureAgain("v1.12.4");
    assert.deepEqual([await up("v1.12.4"), rig.events("node.upgrade")], [[], []]);
  });

  it("is not configured if it rejects a document of the planned version", async () => {
    rig = await openRig("v1.12.4", [11, 21]);
    const documents = "---\napiVersion: v1alpha1\nkind: LaterConfig\n";
    await assert.rejects(
      configureAgain("v1.13.9", { documents }),
      /node21 was not installed: Talos v1.12.4 is still on its disk, and it rejects the configuration: .*; boot the machine/s,
    );
  });

  it("is reinstalled without the check of etcd that Talos 1.12 makes", async () => {
    rig = await openRig("v1.12.4", [11, 12]);
    const { options, nodes, tools } = runFor("v1.12.5");
    const run = () => tools.connect().then((each) => reinstall([{ ...nodes[1], macAddresses: [] }], options, each));
    assert.deepEqual([await run(), await run()], [true, false]);
    assert.equal(rig.machineOf("node12").installed?.talosVersion, "v1.12.5");
  });
});
