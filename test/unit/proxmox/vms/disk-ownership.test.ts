import assert from "node:assert/strict";
import { attachedDisks } from "../../../../src/proxmox/vms/attached-disks.ts";
import { isOwnDisk, provenDisks } from "../../../../src/proxmox/vms/disk-ownership.ts";
import { keptDisks } from "../../../../src/proxmox/vms/kept-disks.ts";
import { table } from "../../../support/tables.ts";
import { data, disk, mistaken, ours, record, scsi0, system, volume } from "../../../support/vm-disks.ts";

describe("the options of a disk", () => {
  for (const [origin, options, isOfProvider] of [
    ["the provider", "aio=io_uring,backup=1,cache=none,discard=on,iothread=0,replicate=1,ssd=1", true],
    ["the provider and an edit in the web interface", "aio=io_uring,cache=none,discard=on,mbps_rd=9,ssd=on", true],
    ["the provider and a transform", "aio=native,backup=1,cache=writeback,iothread=1,replicate=1", true],
    ["the web interface", "discard=on,iothread=1,ssd=1", false],
    ["an administrator who tunes it", "aio=native,cache=none,discard=on,iothread=1,ssd=1", false],
  ]) {
    it(`${isOfProvider ? "mark" : "do not mark"} it if they come from ${origin}`, () =>
      assert.equal(attachedDisks({ scsi1: `${disk(1, 8)},${options}` })[0].isOfProvider, isOfProvider));
  }
});

describe("the data disk in a VM's next record", () => {
  const first = { before: undefined };
  const wanting = (change: object) => ({ wanted: [system, { ...data, ...change }] });
  const recorded = "scsi1 lvm:vm-100-disk-1 100";
  const enlarged = { ...data, volume: volume(1), sizeGiB: 150, planned: { storage: "lvm", sizeGiB: 100 } };
  const afterResize = { before: { disks: [record.disks[0], enlarged] } };
  const rows: [situation: string, config: object, evidence: object, expected: string][] = [
    ["nothing has changed", { scsi1: ours(1, 100) }, {}, recorded],
    ["a migration has renamed it", { scsi1: ours(2, 100) }, {}, "scsi1 lvm:vm-100-disk-2 100"],
    [
      "a migration has given its name to a user's disk",
      { scsi1: ours(2, 100), scsi5: disk(1, 100) },
      {},
      "scsi1 lvm:vm-100-disk-2 100",
    ],
    ["it was enlarged by hand", { scsi1: ours(1, 150) }, {}, "scsi1 lvm:vm-100-disk-1 150 for lvm 100"],
    ["it was enlarged again", { scsi1: ours(1, 170) }, afterResize, "scsi1 lvm:vm-100-disk-1 170 for lvm 100"],
    [
      "the stack file follows",
      { scsi1: ours(1, 150) },
      { ...afterResize, ...wanting({ sizeGiB: 150 }) },
      "scsi1 lvm:vm-100-disk-1 150",
    ],
    ["a rollback has made it smaller", { scsi1: ours(1, 50) }, {}, "scsi1 lvm:vm-100-disk-1 50"],
    ["it was moved by hand", { scsi1: ours(0, 100, "tank") }, {}, "scsi1 tank:vm-100-disk-0 100 for lvm 100"],
    [
      "it was moved with its source, and this run enlarges it",
      { scsi1: ours(0, 100, "tank"), unused0: volume(1) },
      wanting({ storage: "tank", sizeGiB: 300 }),
      "scsi1 tank:vm-100-disk-0 100, spare lvm:vm-100-disk-1",
    ],
    ["it was moved away and back", { scsi1: ours(2, 100), unused0: volume(1) }, {}, "scsi1 lvm:vm-100-disk-2 100"],
    [
      "a release has dropped it from the record",
      { scsi1: ours(1, 150) },
      { before: { disks: [system, data] } },
      "scsi1 lvm:vm-100-disk-1 150 for lvm 100",
    ],
    [
      "it was enlarged before the first record",
      { scsi1: ours(1, 150) },
      first,
      "scsi1 lvm:vm-100-disk-1 150 for lvm 100",
    ],

    ["it was attached again by hand", { scsi1: disk(1, 100) }, {}, recorded],
    ["it was attached again, and then renamed", { scsi1: disk(2, 100) }, { wanted: [] }, "scsi1 lvm:vm-100-disk-2 100"],
    ["the stack file describes it for the first record", { scsi1: disk(5, 100) }, first, "scsi1 lvm:vm-100-disk-5 100"],
    [
      "only the state describes it for the first record",
      { scsi1: disk(1, 500) },
      { ...first, stored: [system, { ...data, sizeGiB: 500 }] },
      "none",
    ],
    [
      "the first record finds an unused volume",
      { scsi1: disk(1, 100), unused0: volume(7) },
      first,
      `${recorded}, spare lvm:vm-100-disk-7`,
    ],
    ["the first record finds a user's disk", { scsi1: disk(1, 100), scsi2: disk(2, 9) }, first, recorded],
    [
      "1.8 has also recorded a user's disk",
      { scsi1: ours(1, 100), scsi5: disk(5, 500) },
      { before: mistaken },
      recorded,
    ],
    [
      "a failed removal has left another disk of ours",
      { scsi1: ours(1, 100), scsi5: ours(5, 500) },
      { before: mistaken },
      `${recorded}, scsi5 lvm:vm-100-disk-5 500`,
    ],
    ["an unused volume appears later", { scsi1: ours(1, 100), unused0: volume(7) }, {}, recorded],
    ["another disk has its interface and volume name", { scsi1: disk(1, 500) }, {}, recorded],
    ["that happens to a removed node", { scsi1: disk(1, 500) }, { wanted: [] }, recorded],
    [
      "the stack file describes that disk",
      { scsi1: disk(1, 500) },
      wanting({ sizeGiB: 500 }),
      "scsi1 lvm:vm-100-disk-1 500",
    ],
    ["it was detached", { unused0: volume(1) }, { wanted: [] }, recorded],
    [
      "it was detached, and a disk like it has its interface",
      { scsi1: disk(2, 100), unused0: volume(1) },
      {},
      recorded,
    ],
    ["that disk is on another storage", { scsi1: disk(0, 100, "tank"), unused0: volume(1) }, {}, recorded],
    ["it was attached to another interface", { scsi4: disk(1, 100) }, { wanted: [] }, recorded],
    ["it has left the VM and the stack file", { scsi4: disk(1, 500) }, { wanted: [] }, ""],
    ["a pod's volume has its interface", { scsi1: "lvm:vm-9999-pvc-1,size=100G" }, {}, recorded],
    [
      "this run creates it",
      {},
      { before: { disks: [record.disks[0]] }, wanted: [data, { ...data, sizeGiB: 9 }] },
      "scsi1 planned 100",
    ],
    [
      "another node's disk is where this run would create it",
      { scsi1: ours(4, 500) },
      { before: { disks: [record.disks[0]] } },
      "",
    ],
    [
      "it was detached beside a spare volume",
      { unused0: volume(1), unused1: volume(7) },
      { before: { ...record, spareVolumes: [volume(7), volume(8)] } },
      `${recorded}, spare lvm:vm-100-disk-7`,
    ],

    [
      "the user has enlarged it on an imported VM",
      { scsi1: disk(1, 150) },
      { isImported: true },
      "scsi1 lvm:vm-100-disk-1 150",
    ],
    [
      "the user has moved it on an imported VM",
      { scsi1: disk(3, 100, "tank") },
      { isImported: true },
      "scsi1 tank:vm-100-disk-3 100",
    ],
    ["the user has exchanged it on an imported VM", { scsi1: disk(3, 150) }, { isImported: true }, recorded],
    [
      "the user has added a disk of its size to an imported VM",
      { scsi1: disk(1, 100), scsi2: disk(2, 100) },
      { isImported: true },
      recorded,
    ],
  ];
  for (const [situation, config, evidence, expected] of rows) {
    it(`is "${expected}" if ${situation}`, () => {
      const usual = { before: record, wanted: [system, data], stored: [system, data], isImported: false };
      const { disks, spareVolumes = [] } = provenDisks({ scsi0, ...config }, { ...usual, ...evidence });
      const textOf = ({ interface: name, volume = "planned", sizeGiB, planned }) =>
        `${name} ${volume} ${sizeGiB}${planned ? ` for ${planned.storage} ${planned.sizeGiB}` : ""}`;
      const texts = disks?.filter((each) => each.interface !== "scsi0").map(textOf) ?? ["none"];
      assert.equal([...texts, ...spareVolumes.map((each) => `spare ${each}`)].join(", "), expected);
    });
  }
});

describe("a system disk without the provider's options", () => {
  for (const [situation, config, expected] of [
    ["a move", { scsi0: disk(0, 40, "tank") }, volume(0, "tank")],
    ["a resize", { scsi0: disk(0, 60) }, volume(0)],
    ["a replacement that has left the previous one", { scsi0: disk(5, 40), unused0: volume(0) }, volume(5)],
  ]) {
    it(`is ours after ${situation}`, () => {
      const [found] = provenDisks(config, { before: record, wanted: [], stored: [], isImported: false }).disks;
      assert.deepEqual([found.volume, found.sizeGiB], [expected, attachedDisks(config)[0].sizeGiB]);
    });
  }
});

describe("a disk of 100 GiB on lvm that was changed by hand to 150 GiB on tank", () => {
  const present = { ...data, storage: "tank", sizeGiB: 150 };
  for (const [storage, sizeGiB, expected] of [
    ["lvm", 100, "tank 150"],
    ["tank", 120, "tank 150"],
    ["lvm", 200, "tank 200"],
    ["nfs", 99, "nfs 99"],
  ]) {
    it(`is planned as "${expected}" if the stack file has ${sizeGiB} GiB on ${storage}`, () => {
      const [kept] = keptDisks([{ ...data, storage, sizeGiB }], { disks: [present], formerDisks: [data] });
      assert.equal(`${kept.storage} ${kept.sizeGiB}`, expected);
    });
  }

  it("is planned as in the stack file if it is not proven", () =>
    assert.deepEqual(keptDisks([data], { disks: [present], formerDisks: [] }), [data]));
});

table(
  "a disk without the provider's options is ours",
  ([config, known]) => isOwnDisk(attachedDisks(config)[0], [known]),
  [
    ["on its recorded storage", [{ scsi1: disk(1, 100) }, data], true],
    ["not on another one", [{ scsi1: disk(1, 100) }, { ...data, storage: "tank" }], false],
    ["as a larger system disk", [{ scsi0: disk(0, 500) }, system], true],
    ["not as a smaller one", [{ scsi0: disk(0, 1) }, system], false],
  ],
);
