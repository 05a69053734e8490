import { StoredResources } from "../../../../../src/model/stored-resources.ts";
import { inspectMachine } from "../../../../../src/operations/observed/hardware-requirements.ts";
import {
  bytesIn,
  configuredDisk,
  isStrayUsbDisk,
  otherSystemDisk,
  selectedDisks,
  selects,
} from "../../../../../src/operations/observed/install-disk.ts";
import { checkInstallDisks } from "../../../../../src/program/guards/nodes/install-disks.ts";
import { toolReplies } from "../../../../support/guards.ts";
import { lines, table } from "../../../../support/tables.ts";

const disk = (name: string, more = {}) => ({ dev_path: `/dev/${name}`, size: 500e9, transport: "sata", ...more });
const configuration = (install?: object) => JSON.stringify({ version: "v1alpha1", machine: { install } });

describe("the install disk", () => {
  const all = [
    disk("sdb", { rotational: true, serial: "B" }),
    disk("sda", { serial: "A" }),
    disk("nvme0n1", { transport: "nvme" }),
    disk("mmcblk0", { transport: "mmc" }),
    disk("sr0", { cdrom: true }),
    disk("sdc", { readonly: true }),
    disk("md0", { transport: undefined }),
  ];
  table("is the first of", (wanted) => selectedDisks(wanted, all).map(({ dev_path }) => dev_path.slice(5)), [
    ["all writable hardware, by name", {}, ["mmcblk0", "nvme0n1", "sda", "sdb"]],
    ["the NVMe drives", { type: "nvme" }, ["nvme0n1"]],
    ["the SD cards", { type: "sd" }, ["mmcblk0"]],
    ["the hard disks", { type: "hdd" }, ["sdb"]],
    ["the others", { type: "ssd" }, ["mmcblk0", "nvme0n1", "sda"]],
    ["an array, by its path", "/dev/md0", ["md0"]],
    ["no optical drive", "/dev/sr0", []],
    ["no read-only disk", "/dev/sdc", []],
  ]);

  table("has a size", (size) => selects({ size }, disk("sda")), [
    ["that is equal", "500GB", true],
    ["that is not", "400GB", false],
    ["at most", "<= 500 GB", true],
    ["not less", "< 500GB", false],
    ["not more", "> 600GB", false],
  ]);
  table("has a size in bytes", bytesIn, [
    ["without a unit", ">= 1500", 1500],
    ["with a binary unit", "1.5 kib", 1536],
  ]);

  table("of a machine configuration is", (install) => configuredDisk(configuration(install)), [
    ["its path", { disk: "/dev/sda" }, "/dev/sda"],
    [
      "its selector, which wins",
      { disk: "/dev/sda", diskSelector: { serial: "A", size: "1TB" } },
      { serial: "A", size: "1TB" },
    ],
    ["unknown with a condition that Orrery cannot check", { diskSelector: { serial: "A", uuid: "1" } }, undefined],
    ["unknown without the setting", undefined, undefined],
  ]);

  table(
    "differs from that of the running system",
    ([wanted, found]) => otherSystemDisk({}, wanted, { systemDisk: async () => found }),
    [
      ["if it selects another one", ["/dev/sdb", disk("sda")], "/dev/sda"],
      ["not if it selects that one", ["/dev/sda", disk("sda")], undefined],
      ["not before the installation", ["/dev/sda"], undefined],
      ["not for a VM", [undefined, disk("sda")], undefined],
    ],
  );

  const stick = disk("sda", { transport: "usb", model: "Flash", serial: "U", wwid: "w", bus_path: "/pci0/usb2" });
  const [inner, twin] = [disk("sdb", { bus_path: "/pci0/ata1" }), { ...stick, dev_path: "/dev/sdc", serial: "V" }];
  table("is a stray USB disk", ([wanted, others = [inner], target = stick]) => isStrayUsbDisk(wanted, target, others), [
    ["by its device name", ["/dev/sda"], true],
    ["by its type or size", [{ type: "ssd", size: "500GB" }], true],
    ["among USB disks", [{ type: "ssd" }, [twin]], true],
    ["by a bare wildcard", [{ model: "*" }, [twin]], true],
    ["by a pattern that an internal disk matches too", [{ busPath: "/pci*" }, [inner, twin]], true],
    ["not by its ID", ["/dev/disk/by-id/usb-Flash_U"], false],
    ["not by its port", ["/dev/disk/by-path/pci-0-usb-0:2"], false],
    ["not by its serial number", [{ serial: "U" }], false],
    ["not by its WWID", [{ wwid: "w" }], false],
    ["not by its bus", [{ busPath: "*usb*" }], false],
    ["not by its model, even with a twin", [{ model: "Fl*" }, [inner, twin]], false],
    ["not if it is the only disk", ["/dev/sda", []], false],
    ["not if it is internal", ["/dev/sdb", [stick], inner], false],
  ]);

  const talos = { label: "META", format: "", size: 2 ** 20, index: 3 };
  const [vm, kept] = [{ installDisk: undefined }, { isKept: true }];
  const erases =
    /^refused: the installation would erase \/dev\/sda [^;]*; .*talosctl -n 192.0.2.51 wipe disk sda.* --insecure/;
  const bySerial = { node: { installDisk: { serial: "sda" } } };
  const isSwapped =
    /^refused: the installation would erase \/dev\/sda [^;]*; the kernel's disk names can change(?!.*wipe)/s;
  const usb = { contents: { sda: "", sdb: "" }, properties: { sda: { transport: "usb" } } };
  const volume = { name: "bulk", diskMatch: "!system_disk", minSizeGiB: 100 };
  const hidden = { contents: { sda: "", sdb: { format: "", size: 500e9 } }, partitioned: ["/dev/sdb"] };
  const document = {
    apiVersion: "v1alpha1",
    kind: "UserVolumeConfig",
    name: "bulk",
    provisioning: { diskSelector: { match: "!system_disk" } },
  };
  table(
    "is inspected:",
    async ({
      node,
      contents = { sda: "xfs", sdb: "" },
      install,
      documents = [],
      partitioned = [],
      isContainer = false,
      at,
      properties = {},
    }) => {
      const names = Object.keys(contents);
      const talosctl = {
        disks: async () => names.map((name) => disk(name, { serial: name, ...properties[name] })),
        volumes: async () =>
          names.flatMap((name) => {
            const content = typeof contents[name] === "string" ? { format: contents[name], label: "" } : contents[name];
            return content ? { disk: `/dev/${name}`, ...content } : [];
          }),
        partitionedDisks: async () => partitioned,
        isContainer: async () => isContainer,
      };
      const text =
        install && [configuration(install), ...documents.map((each) => JSON.stringify(each))].join("\n---\n");
      const machine = { name: "box", installDisk: "/dev/sda", ...node };
      const seen = await inspectMachine(machine, { address: "192.0.2.51", ...at }, talosctl, text);
      if (seen.misplaced) return `refused if new: ${seen.misplaced}`;
      return seen.problem ? `refused: ${seen.problem}` : seen.disk;
    },
    [
      ["one with data is refused", bySerial, erases],
      ["the only disk is offered for a wipe by its name", { contents: { sda: "xfs" } }, erases],
      ["one of several is not", {}, isSwapped],
      ["unless it has no other selector", { properties: { sda: { serial: undefined } } }, erases],
      ["the hint uses a leased address", { ...bySerial, at: { leasedAddress: "192.0.2.99" } }, /-n 192.0.2.99 wipe/],
      ["an empty one is used", { node: { installDisk: "/dev/sdb" } }, /^installs Talos on \/dev\/sdb (?!.*matching)/],
      [
        "only the first match counts",
        { node: { installDisk: { type: "ssd" } } },
        /would erase \/dev\/sda .*, the first of 2 matching disks;/,
      ],
      [
        "a boot medium is not wiped",
        { contents: { sda: { format: "iso9660", size: 500e9 } } },
        /^refused: .*, which is a boot medium;/,
      ],
      ["a USB disk that looks empty is refused", usb, /^refused: .* a USB disk .*\n {2}installDisk: { serial: "sda" }/],
      ["its selector allows it", { ...usb, node: { installDisk: { serial: "sda" } } }, /^installs Talos/],
      [
        "a boot medium is not an alternative to it",
        { ...usb, contents: { sda: "", sdb: { format: "iso9660", size: 500e9 } } },
        /^installs Talos/,
      ],
      [
        "nor is a read-only disk",
        { ...usb, properties: { ...usb.properties, sdb: { readonly: true } } },
        /^installs Talos/,
      ],
      ["one that Talos has not read is unknown", { contents: { sda: null } }, /^error: Talos has not read \/dev\/sda/],
      [
        "a missing one is refused",
        { contents: { sdb: "" }, isContainer: true },
        /^refused: `installDisk` selects no writable disk/,
      ],
      ["so is a machine without disks", { contents: {} }, /^refused: `installDisk` selects no writable disk/],
      ["a container needs none", { contents: {}, isContainer: true }, undefined],
      [
        "an installed Talos erases nothing",
        { contents: { sda: talos } },
        /^Talos stays on \/dev\/sda (?!.*does not select)/,
      ],
      [
        "it stays on its disk",
        { contents: { sda: "xfs", sdb: talos } },
        /^Talos stays on \/dev\/sdb .*, which `installDisk` does not select; its stable selector is `installDisk: { serial: "sdb" }`$/,
      ],
      [
        "a new node must not stay on another disk",
        { ...bySerial, contents: { sda: "", sdb: talos } },
        /^refused if new/,
      ],
      [
        "nor on a stick",
        { contents: { sda: "", sdb: talos }, properties: { sdb: { transport: "usb" } } },
        /^refused if new/,
      ],
      ["nor on an SD card", { contents: { sda: "", mmcblk0: talos } }, /^refused if new/],
      [
        "unless it is imported",
        { node: kept, install: { disk: "/dev/sda" }, contents: { sda: "", mmcblk0: talos } },
        /^Talos stays/,
      ],
      [
        "a VM with Orrery's selector needs no check",
        { node: vm, install: { diskSelector: { busPath: "*" } } },
        undefined,
      ],
      ["nor does one without a configuration", { node: vm }, undefined],
      ["one with a path does", { node: vm, install: { disk: "/dev/sda" } }, isSwapped],
      ["one with another selector does", { node: vm, install: { diskSelector: { serial: "sda" } } }, erases],
      ["one whose disk is missing erases nothing", { node: vm, install: { disk: "/dev/vda" } }, undefined],
      ["bare metal with a bus path is checked", { node: { installDisk: { busPath: "*" } } }, /would erase \/dev\/sda/],
      [
        "an imported node uses its configuration",
        { node: { ...kept, installDisk: "/dev/sdb" }, install: { disk: "/dev/sda" } },
        isSwapped,
      ],
      ["it is refused without one", { node: kept }, /^refused: a kept node ignores `installDisk`/],
      ["so is an imported VM", { node: { ...vm, ...kept } }, /^refused: a kept node ignores/],
      ["its installed Talos stays", { node: kept, contents: { sda: talos } }, /^Talos stays on (?!.*does not select)/],
      [
        "a user volume must not overwrite another disk",
        { ...hidden, node: { userVolumes: [volume] } },
        /^refused: its volume bulk can overwrite \/dev\/sdb/,
      ],
      [
        "nor must one of the configuration",
        { ...hidden, install: {}, documents: [document] },
        /^refused: its volume bulk can overwrite/,
      ],
      ["that disk is safe without a volume", hidden, /^installs Talos/],
    ],
  );

  describe("of a plan", () => {
    const replies = toolReplies();
    const metal = (name: string, more = {}) => ({
      name,
      addresses: ["192.0.2.51"],
      settings: {},
      metal: { installDisk: "/dev/sda" },
      ...more,
    });
    const recorded = new Map([["box", { address: "192.0.2.51" }]]);
    const refused = /^refusal: [^\n]*would erase \/dev\/sda/;
    table(
      "is refused",
      async ({ planned = [metal("box")], format = "xfs", stage = "maintenance", ...deployed }) => {
        replies.set(/machinestatus/, { spec: { stage } }).set(/get disks/, { spec: disk("sda") });
        replies.set(/discoveredvolumes/, { spec: { dev_path: "/dev/sda", name: format } }).set(/blockdevices/, "");
        const state = {
          nodes: new Map(),
          resources: StoredResources.none,
          isBootstrapped: true,
          talosconfig: () => "context: x",
          ...deployed,
        };
        return lines(await checkInstallDisks({ nodes: planned, release: { talos: "v1.13.9" } }, state));
      },
      [
        ["if a new machine has data on it", {}, refused],
        ["not if it is empty", { format: "" }, []],
        ["not on a machine that runs", { stage: "running" }, []],
        ["not on one that is offline", { planned: [metal("box", { isOffline: true })] }, []],
        ["not on a deployed node", { nodes: recorded }, []],
        ["on one of an unfinished first run", { nodes: recorded, isBootstrapped: false }, refused],
        ["on one whose installation has failed", { nodes: new Map([["box", {}]]) }, refused],
      ],
    );
  });
});
