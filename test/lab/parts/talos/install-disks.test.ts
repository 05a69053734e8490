import assert from "node:assert/strict";
import type { LabDisk } from "../../../../src/lab/talos/interface.ts";
import type { GateNode } from "../../../../src/operations/clients/cluster-nodes.ts";
import { LiveCluster } from "../../../../src/operations/clients/live-cluster.ts";
import { previewInstallation } from "../../../../src/operations/configuration/first-configuration.ts";
import { NodeChanges } from "../../../../src/operations/gate/node-changes.ts";
import { Installations } from "../../../../src/operations/nodes/installations.ts";
import { Rejoin } from "../../../../src/operations/nodes/rejoin.ts";
import { address, hardware } from "./helpers.ts";
import { openRig, type Rig } from "./operations-rig.ts";

describe("the disk of an installation", () => {
  const vm: GateNode = { name: "node21", role: "worker", address: address(21) };
  const node: GateNode = { ...vm, macAddresses: [], installDisk: "/dev/sda" };
  const spare: LabDisk = { name: "sdb", sizeGiB: 240, properties: { model: "SSD", serial: "S2" } };
  const table = (format: string, ...formats: string[]) => ({
    format,
    partitions: formats.map((each) => ({ format: each, sizeGiB: 1 })),
  });
  let rig: Rig;
  before(async () => {
    rig = await openRig("v1.11.5", [11]);
  });
  afterEach(() => rig.lab.talos.power.destroyed(hardware(21).key));
  after(() => rig.close());

  const powerOn = (first: Partial<LabDisk>): void =>
    rig.lab.talos.power.powerOn(hardware(21, { disks: [{ name: "sda", sizeGiB: 4000, ...first }, spare] }));
  async function boot(first: Partial<LabDisk>): Promise<void> {
    powerOn(first);
    await rig.lab.world.clock.sleep(30_000);
  }
  const preview = (more: Partial<GateNode> = {}) => previewInstallation({ ...node, ...more }, rig.options.cluster);
  const check = (more: Partial<GateNode> = {}): Promise<void> =>
    new NodeChanges({
      ...rig.options,
      cluster: { ...rig.options.cluster, nodes: [{ ...node, ...more }] },
    }).beforeInstall(node.name);
  const tools = (): LiveCluster => new LiveCluster(rig.options.cluster);

  for (const [what, contents, shown] of [
    [
      "a partition that is only named like that of Talos",
      { format: "gpt", partitions: [{ format: "", label: "META", sizeGiB: 1 }] },
      "META",
    ],
    ["an old operating system", table("gpt", "vfat", "ext4"), "vfat, ext4"],
    ["LVM, whose label is an ID", { format: "lvm2-pv", label: "gq25KH-U2W7" }, "LVM"],
    ["ZFS", table("gpt", "vfat", "zfs"), "vfat, ZFS"],
    ["a file system that Talos does not know", table("gpt", ""), "unknown partition"],
    ["an MBR, which Talos does not read", table("dos", "ext4"), "unknown partitions"],
    ["NTFS without partitions, which only udev recognizes", { format: "ntfs" }, "an unknown file system"],
  ] as const) {
    it(`is refused with ${what}, until the user wipes it`, async () => {
      await boot({ contents, properties: { model: "Big" } });
      const disk = `/dev/sda (Big, 4.3 TB, sata, contains ${shown})`;
      const message = [
        `node21 was not installed: the installation would erase ${disk}; if you do not need its data, run \`talosctl -n fd00:102::21 wipe disk sda --insecure\` before the machine reboots; otherwise select one of the machine's disks:`,
        `  installDisk: { model: "Big" } # ${disk}`,
        '  installDisk: { serial: "S2" } # /dev/sdb (SSD, 258 GB, sata, empty)',
      ].join("\n");
      const big = { installDisk: { model: "Big" } };
      assert.equal((await preview(big))?.refusal?.error, message);
      await assert.rejects(check(big), { message });
      const ofName = "the kernel's disk names can change between boots, so";
      await assert.rejects(check(), { message: message.replace(/if you do not need.*otherwise/, ofName) });
      await check({ installDisk: { serial: "S2" } });
      await tools()
        .connect()
        .then(({ talosctl }) => talosctl.call(node, ["wipe", "disk", "sda", "--insecure"]));
      await check();
    });
  }

  it("is neither offered for a wipe nor listed if it is the boot stick", async () => {
    await boot({ sizeGiB: 15, contents: { format: "iso9660", label: "TALOS" }, properties: { transport: "usb" } });
    const message =
      "node21 was not installed: the installation would erase /dev/sda (16 GB, usb, contains TALOS), which is a boot medium; select one of the machine's disks:\n" +
      '  installDisk: { serial: "S2" } # /dev/sdb (SSD, 258 GB, sata, empty)';
    await assert.rejects(check(), { message });
  });

  it("can be the boot stick if it is a USB disk with other contents", async () => {
    await boot({ contents: table("dos", "", "vfat"), properties: { transport: "usb" } });
    await assert.rejects(check(), /if it is not the boot stick and you do not need its data/);
  });

  it("is freed by the commands of the refusal if Talos has assembled its old RAID", async () => {
    const array = { name: "md127", sizeGiB: 1, properties: { transport: "", secondary_disks: ["sda", "sdb"] } };
    const member = { name: "sda", sizeGiB: 240, contents: table("gpt", "") };
    rig.lab.talos.power.powerOn(hardware(21, { disks: [member, spare, array] }));
    await rig.lab.world.clock.sleep(30_000);
    const refusal = (await preview())?.detail ?? "";
    const ofWholeDisk = await preview({ installDisk: "/dev/sdb" });
    for (const [command] of refusal.matchAll(/wipe [^`]+/g))
      await tools()
        .connect()
        .then(({ talosctl }) => talosctl.call(node, command.split(" ")));
    await check();
    assert.match(refusal, /destroys the RAID on sda, sdb/);
    assert.equal(ofWholeDisk?.impact, "refusal");
  });

  it("is refused if a user volume would then overwrite another disk", async () => {
    await boot({ contents: table("dos", "ext4") });
    const withVolume = (diskMatch: string, minSizeGiB = 10) =>
      preview({ installDisk: "/dev/sdb", userVolumes: [{ name: "a", diskMatch, minSizeGiB, filesystem: "xfs" }] });
    for (const match of ["!system_disk", "disk.transport == 'sata' && disk.size > 1u * TB && !disk.rotational"])
      assert.match((await withVolume(match))?.detail ?? "", /volume a can overwrite \/dev\/sda.*sda --insecure/);
    for (const match of ["system_disk", "!system_disk && disk.size < 1u * TB", 'disk.transport != "sata"'])
      assert.equal((await withVolume(match))?.impact, "none");
    for (const match of ["disk.rotational || !system_disk", "disk.model.startsWith('a)') && (true || false)"]) {
      const { detail = "" } = (await withVolume(match)) ?? {};
      const hinted = /can overwrite \/dev\/sda.*as in `([^`]*)`/.exec(detail)?.[1] ?? assert.fail(detail);
      assert.equal((await withVolume(hinted.replace("<selector>", match)))?.impact, "none");
    }
    assert.equal((await withVolume("!system_disk", 5000))?.impact, "none");
  });

  it("is refused if a user volume would then overwrite a file system that Talos does not know", async () => {
    await boot({ contents: { format: "exfat" } });
    const userVolumes = [{ name: "a", diskMatch: "!system_disk", minSizeGiB: 10, filesystem: "xfs" as const }];
    const { detail = "" } = (await preview({ installDisk: "/dev/sdb", userVolumes })) ?? {};
    assert.match(detail, /volume a can overwrite \/dev\/sda \(4\.3 TB, sata, contains an unknown file system\)/);
  });

  describe("with a user volume", () => {
    const withVolume = (diskMatch = "!system_disk") =>
      preview({ installDisk: "/dev/sdb", userVolumes: [{ name: "a", diskMatch, minSizeGiB: 10, filesystem: "xfs" }] });
    const filled = (format: string, sizeGiB: number, label?: string) => ({
      format: "gpt",
      partitions: [{ format, sizeGiB, label }],
    });

    for (const [shown, contents] of [
      ["LVM", { format: "lvm2-pv" }],
      ["ZFS", filled("zfs", 3995)],
      ["Ceph", { format: "bluestore" }],
    ] as const) {
      it(`is refused while ${shown} leaves that no room, until the user runs the printed command`, async () => {
        await boot({ contents });
        const refusal = (await withVolume())?.refusal?.error ?? "";
        assert.ok(refusal.includes(`its volume a has no room on /dev/sda (4.3 TB, sata, contains ${shown});`), refusal);
        // EPHEMERAL fills the system disk.
        assert.equal((await withVolume('disk.transport == "sata"'))?.impact, "refusal");
        const [command = ""] = refusal.match(/wipe [^`]+/) ?? [];
        await tools()
          .connect()
          .then(({ talosctl }) => talosctl.call(node, command.split(" ")));
        assert.equal((await withVolume())?.impact, "none");
        assert.equal(
          (rig.lab.talos.api.machines.get(hardware(21).key) ?? assert.fail()).hardware.disks[0]?.hasCephLabels,
          undefined,
        );
      });
    }

    for (const [what, first, match] of [
      ["free space behind old data", { contents: filled("ext4", 3000) }],
      ["its own earlier partition", { contents: filled("lvm2-pv", 4000, "u-a") }],
      ["the boot stick as the only other disk", { contents: { format: "iso9660" } }],
      ["a used disk that it does not match", { contents: { format: "zfs" } }, 'disk.transport == "nvme"'],
      ["a selector that only Talos can read", { contents: { format: "zfs" } }, "disk.rotational || !system_disk"],
    ] as [string, Partial<LabDisk>, string?][]) {
      it(`is accepted with ${what}`, async () => {
        await boot(first);
        assert.equal((await withVolume(match))?.impact, "none");
      });
    }
  });

  it("is only a USB disk that looks empty with the selector of the refusal", async () => {
    await boot({ contents: table("gpt"), properties: { transport: "usb", serial: "U1" } });
    await assert.rejects(check(), /a USB disk that `installDisk` does not identify.*installDisk: { serial: "U1" }/s);
    await check({ installDisk: { serial: "U1" } });
  });

  it("can be one of several", async () => {
    await boot({ contents: table("gpt") });
    const what = "installs Talos on /dev/sda (4.3 TB, sata, empty), the first of 2 matching disks";
    assert.deepEqual(await preview({ installDisk: { type: "ssd" } }), { what, impact: "none" });
  });

  it("is checked when a machine boots after the preview", async () => {
    assert.match((await preview())?.what ?? "", /its disk is not known yet/);
    await assert.rejects(check(), /does not wait in maintenance mode/);
    powerOn({ isData: true });
    await assert.rejects(check(), /would erase \/dev\/sda/);
  });

  it("is not offered for a wipe on another machine", async () => {
    await boot({ isData: true });
    await assert.rejects(check({ macAddresses: ["02:00:00:00:00:99"] }), /is not known as node21/);
  });

  it("is that of the configuration for a kept node", async () => {
    await boot({ isData: true });
    await assert.rejects(check({ isKept: true, installDisk: "/dev/sdb" }), /would erase \/dev\/sda.*kept.nodes/);
  });

  it("is checked before a second attempt, also for a VM that names it by its path", async () => {
    await boot({ isData: true });
    const cluster = { ...rig.options.cluster, nodes: [node], isNew: true };
    const created = { machines: new Set<string>(), configurations: new Set<string>() };
    const [absence] = await new Rejoin({ ...rig.options, cluster, created }).preview();
    assert.match(absence?.problem ?? "", /would erase \/dev\/sda/);
    for (const each of [node, vm]) {
      const attempt = tools()
        .connect()
        .then((given) => new Installations(rig.options, given).follow({ node: each }));
      await assert.rejects(attempt, /would erase \/dev\/sda/);
    }
  });

  it("is overwritten by Talos without the check, and keeps Talos after a reset", async () => {
    await boot({ isData: true });
    const {
      talos: { api },
      world: { clock },
    } = rig.lab;
    const machine = api.machines.get(hardware(21).key) ?? assert.fail();
    await clock.hold(api.apply(machine, await rig.options.machineConfiguration(node.name)));
    await clock.sleep(120_000);
    assert.deepEqual([rig.events("disk.overwritten"), machine.phase], [["disk.overwritten node21"], "running"]);
    await check();
    api.machines.wipe(machine);
    await clock.sleep(60_000);
    await check();
    assert.equal(
      (await preview({ installDisk: "/dev/sdb" }))?.what,
      "Talos stays on /dev/sda (4.3 TB, sata, contains Talos), which `installDisk` does not select",
    );
  });
});
