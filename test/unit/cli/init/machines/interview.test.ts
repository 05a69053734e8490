import assert from "node:assert/strict";
import { parse } from "yaml";
import type { Answers } from "../../../../../src/cli/init/answers.ts";
import { bootImageLines } from "../../../../../src/cli/init/machines/boot-image.ts";
import { interviewMachines, siteForMachines } from "../../../../../src/cli/init/machines/interview.ts";
import type { EmptyMachine } from "../../../../../src/operations/observed/empty-machine.ts";
import type { SeenDisk } from "../../../../../src/operations/observed/storage/disk-contents.ts";

function disk(name: string, gigabytes: number, more: Partial<SeenDisk> = {}): SeenDisk {
  const state = { contents: [], volumes: [], hasTalos: false, isBootMedium: false, looksEmpty: false, arrays: [] };
  return { dev_path: `/dev/${name}`, size: gigabytes * 1e9, transport: "sata", serial: `S-${name}`, ...state, ...more };
}

function machine(number: number, more: Partial<EmptyMachine> = {}, net = "192.168.1"): EmptyMachine {
  const [address, macAddress] = [`${net}.${number}`, `a0:36:9f:00:00:${number.toString(16).padStart(2, "0")}`];
  const addresses = [{ address, subnet: `${net}.0/24`, gateway: `${net}.254` }];
  const port = { name: "eno1", names: ["eno1"], macAddress, portAddress: macAddress, mtu: 1500, isSimple: true };
  return {
    ...{ address, talos: "v1.15.0", architecture: "amd64", isContainer: false, enforcesSecureBoot: false },
    ...{ uuid: "4c4c4544-0038-4a10-8051-b4c04f4e3732", processors: [], memoryMiB: 15_800, pciDevices: [] },
    ...{ nameServers: ["1.1.1.1", "8.8.8.8"], timeServers: ["time.cloudflare.com"], image: { extensions: [] } },
    disks: [disk("sda", 500, { serial: `S${number}` })],
    macAddresses: [macAddress],
    link: { ...port, addresses, settings: { macAddress } },
    ...more,
  };
}

async function init(machines: EmptyMachine[], given: Answers = {}, isUsed = (_address: string) => false) {
  const probed: string[] = [];
  const site = await siteForMachines(machines, given, { tell() {} }, async (address) => {
    probed.push(address);
    return isUsed(address);
  });
  const cluster = parse(site.files["Pulumi.luna.yaml"] ?? "").config["orrery:cluster"];
  const shared = parse(site.files["Pulumi.shared.yaml"] ?? "").config["orrery:shared"];
  const each = (key: string) => cluster.metal.map((entry: Record<string, unknown>) => entry[key]);
  return { cluster, shared, each, probed, summary: site.summary?.join("\n") ?? "" };
}

const three = [101, 102, 103].map((number) => machine(number));

describe("src/cli/init/machines", () => {
  it("makes three machines a cluster without a host, and only contacts the addresses that it proposes", async () => {
    const { cluster, shared, probed } = await init(three);
    assert.deepEqual(cluster.metal[2], {
      ...{ role: "controlplane", suffix: 13, maintenanceAddress: "192.168.1.103" },
      ...{ macAddress: "a0:36:9f:00:00:67", installDisk: { serial: "S103" } },
    });
    assert.deepEqual(cluster.machine, { scheduleOnControlPlanes: true });
    assert.deepEqual(cluster.network.gateways, ["192.168.1.254"]);
    assert.deepEqual(Object.keys(shared), ["siteId", "releases", "confirm"]);
    assert.equal(shared.releases.stable.extensions, undefined);
    assert.deepEqual(probed, ["192.168.1.10", "192.168.1.11", "192.168.1.12", "192.168.1.13"]);
  });

  it("refuses a repeated address, instead of making a smaller cluster", async () => {
    const dialog = { tell: assert.fail };
    await assert.rejects(interviewMachines(["192.168.1.101,192.168.1.102", "192.168.1.101"], {}, dialog), {
      message:
        /^--machines must be none, or different IPv4 addresses .*, got "192.168.1.101,192.168.1.102,192.168.1.101"$/,
    });
  });

  it("names the image that fits the choice of Secure Boot", () => {
    assert.match(bootImageLines("no").join("\n"), /\/376567988ad3\w{52}\/v1\.\d+\.\d+\/metal-amd64\.iso$/m);
    assert.match(bootImageLines("yes").join("\n"), /\/metal-amd64-secureboot\.iso$/m);
  });

  describe("roles", () => {
    it("gives etcd the small machines with an SSD, and pods the others", async () => {
      const slow = machine(98, { disks: [disk("sda", 500, { rotational: true })], memoryMiB: 7800 });
      const unfit = [machine(97, { memoryMiB: 1500 }), slow, machine(99, { memoryMiB: 64_000 })];
      const { cluster, each, summary } = await init([...unfit, ...three]);
      assert.deepEqual(each("suffix"), [11, 12, 13, 21, 22, 23]);
      assert.deepEqual(
        each("maintenanceAddress"),
        [101, 102, 103, 97, 98, 99].map((number) => `192.168.1.${number}`),
      );
      assert.equal(cluster.machine, undefined);
      assert.match(summary, /^warning: 192\.168\.1\.97 has less than 2 GiB of memory$/m);
    });

    it("has one control plane node among two machines, and refuses two", async () => {
      assert.deepEqual((await init(three.slice(1))).each("role"), ["controlplane", "worker"]);
      await assert.rejects(init(three, { "control-planes": "192.168.1.101,192.168.1.102" }), {
        message:
          '--control-planes must be 1, 3, 5 or 7 of 192.168.1.101, 192.168.1.102, 192.168.1.103, got "192.168.1.101,192.168.1.102"',
      });
    });
  });

  describe("disks", () => {
    const stick = disk("sdb", 64, { transport: "usb", isBootMedium: true, contents: ["iso9660"] });
    const used = disk("sda", 120, { contents: ["ntfs"] });
    const rows: [string, SeenDisk[], object][] = [
      ["the smaller SSD", [disk("sda", 2000), disk("sdc", 256), stick], { serial: "S-sdc" }],
      ["an SSD before a smaller HDD", [disk("sda", 80, { rotational: true }), disk("sdc", 500)], { serial: "S-sdc" }],
      ["no tiny cache", [disk("nvme0n1", 16), disk("sdc", 500, { rotational: true })], { serial: "S-sdc" }],
      ["no disk with data", [used, disk("sdc", 4000)], { serial: "S-sdc" }],
      ["no unread disk", [disk("sda", 120, { contents: undefined }), disk("sdc", 500)], { serial: "S-sdc" }],
      ["the disk with Talos", [disk("sda", 120), disk("sdc", 900, { hasTalos: true })], { serial: "S-sdc" }],
      [
        "the WWID if serial numbers repeat",
        [disk("sda", 120, { serial: "0", wwid: "naa.1" }), disk("sdc", 500, { serial: "0", wwid: "naa.2" })],
        { wwid: "naa.1" },
      ],
    ];
    for (const [title, disks, selector] of rows) {
      it(`proposes ${title}`, async () => {
        assert.deepEqual((await init([machine(101, { disks })])).each("installDisk"), [selector]);
      });
    }

    it("only uses a disk with data or on USB if the user names it, and says how to wipe it", async () => {
      const machines = [machine(101), machine(102, { disks: [used, stick, disk("sdc", 500, { transport: "usb" })] })];
      await assert.rejects(init(machines), {
        message:
          "--disks is required, because init only proposes empty internal disks, and 192.168.1.102 has /dev/sda (120 GB, sata, contains ntfs), /dev/sdc (500 GB, usb, empty); name the disk to use as <address>=<disk>",
      });
      await assert.rejects(init(machines, { disks: "192.168.1.102=sdb" }), /--disks must be a disk such as sda/);
      await assert.rejects(init(three, { disks: "192.168.1.9=sda" }), /--disks must be a disk such as sda/);
      const { summary } = await init(machines, { disks: "192.168.1.102=/dev/sda" });
      assert.match(
        summary,
        /up refuses to erase \/dev\/sda of 192\.168\.1\.102; .* -n 192\.168\.1\.102 wipe disk sda /,
      );
    });

    it("doesn't take a USB disk that has the name of the other machines' disk, unless it is named by address", async () => {
      const machines = [
        machine(101),
        machine(102, { disks: [disk("sda", 500, { transport: "usb" }), disk("sdb", 120)] }),
      ];
      await assert.rejects(init(machines, { disks: "sda" }), {
        message:
          '--disks must be a list with <address>=<disk> for each machine on which sda is a USB disk (192.168.1.102 has /dev/sda (500 GB, usb, empty), /dev/sdb (120 GB, sata, empty)), got "sda"',
      });
      assert.deepEqual((await init(machines)).each("installDisk")[1], { serial: "S-sdb" });
      const named = await init(machines, { disks: "sda,192.168.1.102=sda" });
      assert.deepEqual(named.each("installDisk")[1], { serial: "S-sda" });
    });

    it("says that an empty disk can have data, unless Talos stays on each disk", async () => {
      assert.match((await init(three)).summary, /^up erases the empty disks above\. .* can look empty\.$/m);
      const disks = [disk("sda", 500, { hasTalos: true, contents: ["META"] })];
      assert.doesNotMatch((await init([machine(101, { disks })])).summary, /erases/);
    });

    it("doesn't select by a serial number that several machines have", async () => {
      const disks = [disk("sda", 500, { serial: "QM00001", model: "QEMU HARDDISK" })];
      const { each } = await init([machine(101, { disks }), machine(102, { disks })]);
      assert.deepEqual(each("installDisk"), [{ model: "QEMU HARDDISK" }, { model: "QEMU HARDDISK" }]);
    });

    it("refuses a machine that only has its boot stick", async () => {
      await assert.rejects(init([machine(101, { disks: [stick] })]), /192\.168\.1\.101 has no disk of at least 10 GiB/);
    });
  });

  describe("extensions", () => {
    const device = (class_id: string, vendor_id: string, product_id = "0x46d1") => ({
      class_id,
      vendor_id,
      product_id,
    });
    const overlay = { name: "rpi_generic", image: "siderolabs/sbc-raspberrypi" };
    const machines = [
      machine(101, { processors: ["Intel(R) Corporation"], pciDevices: [device("0x03", "0x8086")] }),
      machine(102, {
        processors: ["Advanced Micro Devices, Inc."],
        pciDevices: [device("0x02", "0x8086"), device("0x02", "0x10ec"), device("0x03", "0x10de")],
      }),
      machine(103, {
        architecture: "arm64",
        image: { extensions: ["siderolabs/iscsi-tools", "siderolabs/tailscale"], overlay },
      }),
    ];

    it("follow each machine's hardware and image", async () => {
      const { each, summary } = await init(machines);
      assert.deepEqual(each("extensions"), [
        ["siderolabs/i915", "siderolabs/intel-ucode"],
        ["siderolabs/amd-ucode", "siderolabs/realtek-firmware"],
        ["siderolabs/iscsi-tools"],
      ]);
      assert.deepEqual(each("overlay"), [undefined, undefined, overlay]);
      assert.match(summary, /103 has booted with siderolabs\/tailscale, which needs further settings/);
      assert.match(summary, /NVIDIA GPU of 192\.168\.1\.102/);
    });

    it("have the driver xe for a GPU that i915 doesn't support", async () => {
      const { each } = await init([machine(101, { pciDevices: [device("0x03", "0x8086", "0xe20b")] })]);
      assert.deepEqual(each("extensions"), [["siderolabs/xe"]]);
    });

    it("must work without further settings", async () => {
      await assert.rejects(init(three, { extensions: "siderolabs/zfs" }), /siderolabs\/zfs needs further settings/);
    });

    it("can be dropped, or added to all machines", async () => {
      const { each } = await init(machines, { extensions: "siderolabs/i915,siderolabs/nfsd" });
      assert.deepEqual(each("extensions"), [
        ["siderolabs/i915", "siderolabs/nfsd"],
        ["siderolabs/nfsd"],
        ["siderolabs/nfsd"],
      ]);
    });
  });

  describe("network", () => {
    it("skips used addresses and those of other machines, and keeps a machine that is in place", async () => {
      const machines = [machine(101), machine(12), machine(11)];
      const { each, cluster } = await init(machines, {}, (address) => address.endsWith(".10"));
      assert.equal(cluster.network.vip, "192.168.1.13");
      assert.deepEqual(each("addresses"), [["192.168.1.14"], undefined, ["192.168.1.15"]]);
      assert.deepEqual(each("maintenanceAddress"), ["192.168.1.101", undefined, "192.168.1.11"]);
    });

    it("lets a machine keep its own address, but not take another one's", async () => {
      const { each } = await init(three, { addresses: "192.168.1.101,192.168.1.102,192.168.1.103" });
      assert.deepEqual(each("maintenanceAddress"), [undefined, undefined, undefined]);
      await assert.rejects(
        init(three, { addresses: "192.168.1.102,192.168.1.101,192.168.1.103" }),
        /\(192\.168\.1\.102 belongs to another machine\)/,
      );
    });

    it("contacts no other address if options name them all", async () => {
      const { probed } = await init(three, {
        vip: "192.168.1.40",
        addresses: "192.168.1.41,192.168.1.42,192.168.1.43",
      });
      assert.deepEqual(probed, []);
    });

    it("moves a machine out of the range of DHCP, even if its lease ends in its suffix", async () => {
      const { each } = await init([machine(11)], { dhcp: "192.168.1.11-192.168.1.50" });
      assert.deepEqual(each("addresses"), [["192.168.1.51"]]);
    });

    it("doesn't propose the address of a DNS or NTP server that ignores the probe", async () => {
      const { each, cluster } = await init([
        machine(101, { nameServers: ["192.168.1.10"], timeServers: ["192.168.1.11"] }),
      ]);
      assert.deepEqual([cluster.network.vip, each("addresses")], ["192.168.1.12", [["192.168.1.13"]]]);
    });

    it("plans the addresses that it has checked in the upper half of a network", async () => {
      const { link } = machine(200);
      const addresses = [{ address: "192.168.1.200", subnet: "192.168.1.128/25", gateway: "192.168.1.129" }];
      const { probed, summary } = await init([machine(200, { link: { ...link, addresses } })]);
      assert.deepEqual(probed, ["192.168.1.138", "192.168.1.139"]);
      assert.match(summary, /lunacp01 {2}192\.168\.1\.139 /);
    });

    it("doesn't scan a network in which everything answers", async () => {
      let contacted = 0;
      await assert.rejects(
        init(three, {}, () => ++contacted > 0),
        /--vip is required/,
      );
      assert.equal(contacted, 8);
    });

    it("proposes no addresses in a public network, or for machines in several networks", async () => {
      await assert.rejects(init([machine(5, {}, "88.99.1")]), /--network is required/);
      await assert.rejects(init([machine(5), machine(6, {}, "192.168.2")]), /--network is required/);
    });

    it("keeps the DNS and NTP servers from DHCP", async () => {
      const { shared } = await init([
        machine(101, { nameServers: ["192.168.1.2", "fd00::2"], timeServers: ["192.168.1.3"] }),
      ]);
      assert.deepEqual([shared.dns, shared.ntpServers], [{ servers: ["192.168.1.2"] }, ["192.168.1.3"]]);
    });
  });

  it("only encrypts on request, and not with a UUID that Talos rejects", async () => {
    const given = { "disk-encryption": "nodeID" };
    assert.equal((await init(three, given)).cluster.machine.diskEncryption, "nodeID");
    await assert.rejects(
      init([machine(101), machine(102, { uuid: "11111111-0000-1111-1111-111111111111" })], given),
      /must be none, because the firmware of 192\.168\.1\.102 has no UUID that Talos accepts/,
    );
  });

  it("names the option that needs Secure Boot if the firmware doesn't enforce it", async () => {
    await assert.rejects(init([machine(101)], { "disk-encryption": "tpm" }), {
      message:
        '--secure-boot must be no, without --disk-encryption tpm, unless you enroll the keys and turn it on for 192.168.1.101, got "yes"',
    });
  });

  it("follows the firmware", async () => {
    const { shared, cluster, summary } = await init([machine(101, { enforcesSecureBoot: true, uuid: "" })]);
    assert.deepEqual(shared.releases.stable.image, { source: "factory", secureBoot: true });
    assert.equal(cluster.machine.diskEncryption, undefined);
    assert.match(summary, /^Not every mainboard has a UUID/m);
  });
});
