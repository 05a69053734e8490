import assert from "node:assert/strict";
import { emptyMachine } from "../../../src/lab/empty-machines.ts";
import { specOf } from "../../../src/lab/talos/disks.ts";
import { kernelNamesIn } from "../../../src/model/disk-names.ts";
import { stableInstallDisk, stableMatch, stablePath } from "../../../src/operations/observed/stable-selectors.ts";
import { wantedVolumesIn } from "../../../src/operations/observed/storage/desired-volumes.ts";
import { selectorMatches } from "../../../src/operations/observed/storage/disk-selector.ts";
import { overwriteProblem, usedDiskProblem } from "../../../src/operations/observed/storage/volume-disks.ts";
import { isWarnedByProgram } from "../../../src/operations/pending-settings/checks.ts";
import { diskFindings } from "../../../src/operations/pending-settings/volumes.ts";
import { kernelDiskWarnings } from "../../../src/program/plan/guards/storage/kernel-disk-names.ts";
import { table } from "../../support/tables.ts";

const disk = (name: string, more = {}) => ({ dev_path: `/dev/${name}`, size: 500e9, transport: "sata", ...more });
const volume = (match: string, more = {}) => ({
  ...{ kind: "UserVolumeConfig", name: "data", provisioning: { diskSelector: { match } }, ...more },
});
const named = (name: string) => `disk.dev_path == '/dev/${name}'`;

describe("the kernel's names of disks", () => {
  table("are found", kernelNamesIn, [
    ["as paths", "/dev/sdaa /dev/vdb1 /dev/xvda", ["/dev/sdaa", "/dev/vdb1", "/dev/xvda"]],
    ["of NVMe drives and SD cards", "/dev/nvme1n1p2 /dev/mmcblk0", ["/dev/nvme1n1p2", "/dev/mmcblk0"]],
    ["once in CEL", `${named("sdb")} || ${named("sdb")}`, ["/dev/sdb"]],
    ["in patterns", "^/dev/sd[b-z]$ ^/dev/(nvme|sd).*", ["/dev/sd", "/dev/nvme"]],
    ["not in links", "/dev/disk/by-id/nvme-eui.1", []],
    ["not in other devices", "/dev/nvme-fabrics /dev/sdvg/data /dev/dri/card0 /dev/vdpa-0", []],
    ["not in a selector", { serial: "/dev/sda" }, []],
  ]);

  const link = "/dev/disk/by-id/ata-1";
  const twin = disk("sdb", { serial: "0", model: "SSD" });
  table(
    "are replaced",
    (properties) => {
      const own = disk("sda", properties);
      const [match, exclusion] = [false, true].map((isExcluded) => stableMatch(own, [own, twin], isExcluded));
      const results = (text: string) => [own, twin].map((each) => selectorMatches(text, each, false));
      if (match) assert.deepEqual([...results(match), ...results(exclusion)], [true, false, false, true]);
      return [stableInstallDisk(own, [own, twin]), match];
    },
    [
      ["by a serial number", { serial: "A", wwid: "w" }, ['{ serial: "A" }', "disk.serial == 'A'"]],
      ["by a WWID if serial numbers repeat", { serial: "0", wwid: "w" }, ['{ wwid: "w" }', "disk.wwid == 'w'"]],
      ["by a bus path", { model: "SSD", bus_path: "/a" }, ['{ busPath: "/a" }', "disk.bus_path == '/a'"]],
      ["not by text with quotes", { serial: "a'b", symlinks: [link] }, [link, `'${link}' in disk.symlinks`]],
      ["not by a link that changes too", { symlinks: ["/dev/disk/by-diskseq/1"] }, [undefined, undefined]],
    ],
  );

  it("can be replaced by links on the lab's empty machines", () => {
    const { disks } = emptyMachine("10.0.60.101", "v1.14.1");
    assert.deepEqual(disks.map(specOf).map(stablePath), [
      "/dev/disk/by-id/nvme-Simulated_NVMe_LAB-nvme0n1-0a003c65",
      "/dev/disk/by-id/ata-Simulated_SSD_LAB-sda-0a003c65",
    ]);
  });

  it("of Ceph get one warning in an `up`, which names no serial number", () => {
    const config = { metal: [], addons: { ceph: { settings: { disks: { devices: { box: ["/dev/sda"] } } } } } };
    assert.match(kernelDiskWarnings(config, [], { nodes: new Map() }).join(), /; use the disk's link in \S+ docs\S+$/);
    const live = { kind: "disk-name", nodes: ["box"], reason: "", next: "" };
    assert.deepEqual([{ ...live, addon: "ceph" }, live].map(isWarnedByProgram), [true, false]);
  });

  const metal = [{ suffix: 21, installDisk: "/dev/sda" }];
  const ceph = (storage: object) => ({ addons: { ceph: { values: storage } } });
  table(
    "in a stack file get a warning",
    ({ node, isDeployed, ...config }) => {
      const nodes = [{ name: "box", suffix: 21, metal: {}, ...node }];
      const deployed = { nodes: new Map(isDeployed ? [["box", {}]] : []) };
      return kernelDiskWarnings({ metal: [], ...config }, nodes, deployed).map((text) => text.split(": ")[0]);
    },
    [
      ["for a new machine", { metal }, ["metal[0].installDisk"]],
      ["not for an installed one", { metal, isDeployed: true }, []],
      ["not for an offline one", { metal, node: { isOffline: true } }, []],
      ["not for a kept one", { metal, node: { isKept: true } }, []],
      ["not for the disk that an import has found", { kept: [{ machine: { install: { disk: "/dev/sda" } } }] }, []],
      ["for its other disks", { kept: [{ disks: [{ device: "/dev/sdb" }] }] }, ["kept[0].disks[0].device"]],
      ["for a volume", { nodes: { userVolumes: [{ diskMatch: named("sdb") }] } }, ["nodes.userVolumes[0].diskMatch"]],
      ["for a patch", { machine: { patches: [{ device: "/dev/sdb" }] } }, ["machine.patches[0].device"]],
      ["for Rook's filter", ceph({ deviceFilter: "^sd." }), ["addons.ceph.values.deviceFilter"]],
      ["for Rook's short names", ceph({ devices: [{ name: "sdb" }] }), ["addons.ceph.values.devices[0].name"]],
      ["not for other names", ceph({ name: "sdb", devices: [{ name: link }] }), []],
    ],
  );

  const both = [disk("sda", { serial: "DATA", symlinks: [link] }), disk("sdb", { serial: "SYS" })];
  table(
    "of a running node",
    async ({ machine = {}, documents = [], disks = both }) => {
      const part = (path: string, label: string) => ({ disk: path, format: "xfs", label, index: 1, size: 500e9 });
      const volumes = [part("/dev/sdb", "META"), part("/dev/sda", "u-data")];
      const text = [{ machine }, ...documents].map((each) => JSON.stringify(each)).join("\n---\n");
      const talosctl = { volumes: async () => volumes, disks: async () => disks };
      const node = { name: "box", address: "", hasInstallDisk: "install" in machine };
      return (await diskFindings("luna", node, text, talosctl)).map(({ kind, next }) => `${kind}: ${next([])}`);
    },
    [
      ...["sda", "sdb"].flatMap((name) => [
        [
          `get the system disk's selector for ${name}`,
          { machine: { install: { disk: `/dev/${name}` } } },
          ['disk-name: set `installDisk: { serial: "SYS" }`'],
        ],
        [
          `get the selector of the volume's disk for ${name}`,
          { documents: [volume(named(name))] },
          ["disk-name: select the disk on this node with `!system_disk && disk.serial == 'DATA'`"],
        ],
      ]),
      ["are harmless with one disk", { machine: { install: { disk: "/dev/sdb" } }, disks: both.slice(1) }, []],
      [
        "get a link in `machine.disks`",
        { machine: { disks: [{ device: "/dev/sda" }] } },
        [`disk-name: if the 500 GB disk that now has this name is the right one, use \`${link}\``],
      ],
      [
        "must be checked for a whole disk",
        { documents: [volume(named("sda"), { volumeType: "disk" })] },
        ["disk-name: if the 500 GB disk that now has this name is the right one, use `disk.serial == 'DATA'`"],
      ],
    ],
  );

  it("never get a disk offered for a wipe because a new volume selects it", () => {
    const seen = (each, more = {}) => ({
      ...each,
      contents: ["zfs"],
      volumes: [{ format: "zfs" }],
      arrays: [],
      ...more,
    });
    const [data, system] = [seen(both[0], { looksEmpty: true }), seen(both[1], { hasTalos: true })];
    const problems = (match: string) => {
      const volumes = wantedVolumesIn([volume(match)]);
      const disks = [data, system];
      return [overwriteProblem(volumes.values(), disks, String), usedDiskProblem(volumes, disks, system, String)];
    };
    for (const problem of problems(named("sda")))
      assert.match(problem, /^(?!.*wipe).*\n {2}diskMatch: "!system_disk && disk.serial == 'DATA'" # \/dev\/sda/s);
    for (const problem of problems("disk.serial == 'DATA'")) assert.match(problem, /wipe disk sda/);
  });
});
