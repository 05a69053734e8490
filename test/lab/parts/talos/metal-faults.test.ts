import assert from "node:assert/strict";
import type { LabDisk } from "../../../../src/lab/talos/interface.ts";
import type { GateNode } from "../../../../src/operations/clients/cluster-nodes.ts";
import { writeSystem } from "../../../../src/operations/clients/installer.ts";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import { previewInstallation } from "../../../../src/operations/configuration/first-configuration.ts";
import { NodeChanges } from "../../../../src/operations/gate/node-changes.ts";
import { Installations } from "../../../../src/operations/nodes/installations.ts";
import { diskFindings } from "../../../../src/operations/pending-settings/volumes.ts";
import { address, hardware } from "./helpers.ts";
import { installerOf, openRig, type Rig } from "./operations-rig.ts";

describe("bare metal", () => {
  const talos = "v1.13.9";
  const node: GateNode = {
    name: "node21",
    role: "worker",
    address: address(21),
    macAddresses: [],
    installDisk: "/dev/sda",
  };
  const ssd: LabDisk = { name: "sda", sizeGiB: 240, properties: { serial: "SSD" } };
  const installed = { talosVersion: talos, image: installerOf(talos), platform: "metal" };
  let rig: Rig;
  before(async () => {
    rig = await openRig(talos, [11]);
  });
  afterEach(() => rig.lab.talos.power.destroyed(hardware(21).key));
  after(() => rig.close());

  async function boot(disks: LabDisk[], state: object = {}) {
    const bootImage = { talosVersion: talos, schematic: "0", platform: "metal" } as const;
    rig.lab.talos.power.powerOn(hardware(21, { disks: structuredClone(disks), bootImage }));
    const machine = Object.assign(rig.lab.talos.api.machines.get(hardware(21).key) ?? assert.fail(), state);
    await rig.lab.world.clock.sleep(30_000);
    return machine;
  }
  const refusal = async (more: object = {}, options = {}) =>
    (await previewInstallation({ ...node, ...more }, rig.options.cluster, options))?.refusal?.error ?? "none";
  const check = (more: object = {}): Promise<void> =>
    new NodeChanges({
      ...rig.options,
      cluster: { ...rig.options.cluster, nodes: [{ ...node, ...more }] },
    }).beforeInstall(node.name);
  const withTools = (work) => new LiveCluster(rig.options.cluster).connect().then(work);

  describe("that has booted a disk image", () => {
    const card = { name: "mmcblk0", sizeGiB: 32, properties: { transport: "mmc", serial: "CARD" } };
    const stick = { name: "sdb", sizeGiB: 32, properties: { transport: "usb", serial: "CARD" } };

    for (const [medium, installDisk] of [
      [card, "/dev/sda"],
      [card, { serial: "SSD" }],
      [stick, "/dev/sda"],
    ] as const) {
      it(`is not configured on ${medium.name} if \`installDisk\` is ${JSON.stringify(installDisk)}`, async () => {
        await boot([ssd, medium], { installed, systemDisk: medium.name });
        const message =
          /^(?!.*wipe).*would stay there instead of moving to \/dev\/sda.*`installDisk: { serial: "CARD" }`/;
        assert.match(await refusal({ installDisk }), message);
        await assert.rejects(check({ installDisk }), ({ message: text }) => message.test(text));
        await check({ installDisk: { serial: "CARD" } });
        assert.equal(await refusal({ installDisk }, { isRecorded: true }), "none");
      });
    }

    it("is configured if two disks may have swapped their names, or if it has no other disk", async () => {
      await boot([ssd, { name: "sdb", sizeGiB: 240 }], { installed, systemDisk: "sdb" });
      await check();
      await check({ installDisk: { serial: "GONE" } });
    });

    it("does not blame the kernel's names if it runs from an SD card", async () => {
      const machine = await boot([ssd, card], { installed, systemDisk: card.name });
      const { api } = rig.lab.talos;
      const text = await rig.options.machineConfiguration(node.name);
      await rig.lab.world.clock.hold(api.apply(machine, text));
      await rig.lab.world.clock.sleep(120_000);
      const configuration = "version: v1alpha1\nmachine: { install: { disk: /dev/sda } }";
      const findings = await withTools(({ talosctl }) =>
        diskFindings("luna", { ...node, hasInstallDisk: true }, configuration, talosctl),
      );
      assert.deepEqual(
        findings.map(({ reason }) => reason),
        ["Talos is on /dev/mmcblk0, which `installDisk` does not select"],
      );
    });
  });

  for (const [secureBoot, message] of [
    [true, /does not enforce Secure Boot.*enroll/],
    [false, /enforces Secure Boot.*`secureBoot: true`/],
  ] as const) {
    it(`is not installed with \`secureBoot: ${secureBoot}\` until its firmware agrees`, async () => {
      const machine = await boot([ssd], { secureBoot: !secureBoot });
      assert.match(await refusal({ secureBoot }), message);
      await assert.rejects(check({ secureBoot }), message);
      // The signature of a user's installer is unknown.
      await check();
      machine.secureBoot = secureBoot;
      await check({ secureBoot });
    });
  }

  it("is installed without Secure Boot if that could lock one of its volumes", async () => {
    const partition = { format: "luks", label: "u-data", sizeGiB: 10 };
    await boot([ssd, { name: "sdb", sizeGiB: 240, contents: { format: "gpt", partitions: [partition] } }]);
    await check({ secureBoot: true });
    partition.label = "root";
    rig.lab.talos.power.destroyed(hardware(21).key);
    await boot([ssd, { name: "sdb", sizeGiB: 240, contents: { format: "gpt", partitions: [partition] } }]);
    await assert.rejects(check({ secureBoot: true }), /does not enforce Secure Boot/);
  });

  for (const [what, state] of [
    ["its boot image", {}],
    ["an installed Talos, which activates LVM", { installed, systemDisk: "sda" }],
  ] as const) {
    it(`is freed of an old volume group by the printed commands while it runs ${what}`, async () => {
      await boot([ssd, { name: "sdb", sizeGiB: 2000, contents: { format: "lvm2-pv" }, volumeGroup: "old-vg" }], state);
      const userVolumes = [{ name: "a", diskMatch: "!system_disk", minSizeGiB: 10, filesystem: "xfs" }];
      const text = await refusal({ userVolumes });
      assert.match(text, /has no room on \/dev\/sdb/);
      for (const [command] of text.matchAll(/wipe [^`]+/g))
        await withTools(({ talosctl }) => talosctl.call(node, command.split(" ")));
      assert.equal(await refusal({ userVolumes }), "none");
    });
  }

  it("shows the error of an installer that fails", async () => {
    const installerFault = "failed to create partitions: failed to write GPT: invalid argument";
    await boot([ssd], { installerFault });
    const options = { ...rig.options, healthTimeoutSeconds: 600 };
    const [missing] = await withTools((tools) =>
      new Installations(options, tools).wait("waiting", async () => [{ node }]),
    );
    assert.match(missing, new RegExp(`its installation has failed.*${installerFault}`));
  });

  for (const to of [talos, "v1.14.1"]) {
    it(`shows the error with which the installer of ${to} fails in an upgrade`, async () => {
      const installerFault = "failed to probe bootloader on upgrade: file does not exist";
      Object.assign(rig.machineOf("node11"), { installerFault });
      await assert.rejects(
        withTools(({ talosctl }) => writeSystem(talosctl, rig.options.cluster.nodes[0], installerOf(to))),
        new RegExp(`exit code 1; ${installerFault}$`),
      );
    });
  }
});
