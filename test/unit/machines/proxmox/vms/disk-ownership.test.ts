import assert from "node:assert/strict";
import { misplacedDisks, provenDisks } from "../../../../../machines/proxmox/vms/disk-ownership.ts";
import { disksDeletedWith, lentVolumeProblems } from "../../../../../operations/observed/deleted-disks.ts";

const volume = (number: number, storage = "lvm", vmId = 100) => `${storage}:vm-${vmId}-disk-${number}`;
const disk = (number: number, sizeGiB: number, ...place) => `${volume(number, ...place)},size=${sizeGiB}G`;
const system = { interface: "scsi0", storage: "lvm", sizeGiB: 40 };
const data = { interface: "scsi1", storage: "lvm", sizeGiB: 100 };
const record = {
  vmId: 100,
  host: "a",
  disks: [
    { ...system, volume: volume(0) },
    { ...data, volume: volume(1) },
  ],
};
const scsi0 = disk(0, 40);

describe("the data disk in a VM's next record", () => {
  const first = { before: undefined };
  const rows: [situation: string, config: object, evidence: object, expected: string][] = [
    ["nothing has changed", { scsi1: disk(1, 100) }, {}, "scsi1 lvm:vm-100-disk-1 100"],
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
      "scsi1 lvm:vm-100-disk-1 100, spare lvm:vm-100-disk-7",
    ],
    ["an unused volume appears later", { scsi1: disk(1, 100), unused0: volume(7) }, {}, "scsi1 lvm:vm-100-disk-1 100"],
    ["another disk has its interface and volume name", { scsi1: disk(1, 500) }, {}, "scsi1 planned 100"],
    [
      "the stack file describes that disk",
      { scsi1: disk(1, 500) },
      { wanted: [system, { ...data, sizeGiB: 500 }] },
      "scsi1 lvm:vm-100-disk-1 500",
    ],
    [
      "this run enlarges it",
      { scsi1: disk(1, 100) },
      { wanted: [system, { ...data, sizeGiB: 200 }] },
      "scsi1 lvm:vm-100-disk-1 100, scsi1 planned 200",
    ],
    ["it was detached", { unused0: volume(1) }, {}, "scsi1 lvm:vm-100-disk-1 100"],
    [
      "it was detached, and a disk like it has its interface",
      { scsi1: disk(2, 100), unused0: volume(1) },
      {},
      "scsi1 lvm:vm-100-disk-1 100",
    ],
    ["it was attached to another interface", { scsi4: disk(1, 100) }, {}, "scsi1 lvm:vm-100-disk-1 100"],
    [
      "it was moved to the storage in the stack file",
      { scsi1: disk(0, 100, "tank"), unused0: volume(1) },
      { wanted: [system, { ...data, storage: "tank" }] },
      "scsi1 tank:vm-100-disk-0 100, spare lvm:vm-100-disk-1",
    ],
    ["a migration has renamed it", { scsi1: disk(2, 100) }, { wanted: [] }, "scsi1 lvm:vm-100-disk-2 100"],
    [
      "a restore has renamed it",
      { scsi0: disk(0, 40, "lvm", 777), scsi1: disk(1, 100, "lvm", 777) },
      { wanted: [] },
      "scsi1 lvm:vm-777-disk-1 100",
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
    ["the user has exchanged it on an imported VM", { scsi1: disk(3, 150) }, { isImported: true }, ""],
    [
      "the user has added a disk of its size to an imported VM",
      { scsi1: disk(1, 100), scsi2: disk(2, 100) },
      { isImported: true },
      "scsi1 lvm:vm-100-disk-1 100",
    ],
    [
      "the first record finds a user's disk",
      { scsi1: disk(1, 100), scsi2: disk(2, 9) },
      first,
      "scsi1 lvm:vm-100-disk-1 100",
    ],

    [
      "it was detached beside a spare volume",
      { unused0: volume(1), unused1: volume(7) },
      { before: { ...record, spareVolumes: [volume(7)] } },
      "scsi1 lvm:vm-100-disk-1 100, spare lvm:vm-100-disk-7",
    ],
    ["a pod's volume has its interface", { scsi1: "lvm:vm-9999-pvc-1,size=100G" }, {}, "scsi1 planned 100"],
  ];
  for (const [situation, config, evidence, expected] of rows) {
    it(`is "${expected}" if ${situation}`, () => {
      const usual = { before: record, wanted: [system, data], stored: [system, data], isImported: false };
      const { disks, spareVolumes = [] } = provenDisks({ scsi0, ...config }, { ...usual, ...evidence });
      const entries = disks?.filter((each) => each.interface !== "scsi0");
      const texts = entries?.map((each) => `${each.interface} ${each.volume ?? "planned"} ${each.sizeGiB}`) ?? ["none"];
      assert.equal([...texts, ...spareVolumes.map((each) => `spare ${each}`)].join(", "), expected);
    });
  }
});

it("the system disk of a removed node is still ours after a move to another storage", () => {
  const { disks } = provenDisks(
    { scsi0: disk(0, 40, "tank") },
    { before: record, wanted: [], stored: [], isImported: false },
  );
  assert.deepEqual(disks, [{ ...system, storage: "tank", volume: volume(0, "tank") }]);
});

describe("a disk that would be deleted with its VM", () => {
  const rows: [situation: string, config: object, onRemoval: string, onDestroy: string, vm?: object][] = [
    ["it is ours", { scsi1: disk(1, 100) }, "", ""],
    ["it is the system disk, enlarged by hand", { scsi0: disk(0, 60) }, "", ""],
    ["it is that disk, and the disks have no record", { scsi0: disk(0, 60) }, "", "", { vmId: 100 }],
    ["it is ours, on another interface", { scsi4: disk(1, 100) }, "", ""],
    ["it has the interface of ours", { scsi1: disk(4, 100) }, "refused", "refused"],
    ["it has the interface and the name of ours", { scsi1: disk(1, 500) }, "refused", "refused"],
    ["it belongs to another VM ID", { scsi2: disk(0, 9, "lvm", 1100) }, "", ""],
    ["it is detached, and belongs to another VM ID", { unused0: volume(0, "lvm", 1100) }, "", ""],
    ["a user has attached it as the eleventh disk", { scsi10: disk(7, 9) }, "refused", "refused"],
    ["a user has detached it as the eleventh disk", { unused10: volume(7) }, "refused", "refused"],
    ["it is ours, and detached", { unused0: volume(1) }, "refused", "warned"],
    ["it was added and detached by hand", { unused0: volume(7) }, "refused", "refused"],
    [
      "it was unused before the first record",
      { unused0: volume(7) },
      "warned",
      "warned",
      { ...record, spareVolumes: [volume(7)] },
    ],
    ["it is unused, and the disks have no record", { unused0: volume(7) }, "warned", "warned", { vmId: 100 }],
    [
      "it is not in the state, and the disks have no record",
      { scsi1: disk(1, 500) },
      "refused",
      "refused",
      { vmId: 100 },
    ],
  ];
  for (const [situation, config, onRemoval, onDestroy, vm = record] of rows) {
    it(`is ${onRemoval || "allowed"} for a removal and ${onDestroy || "allowed"} for a destroy if ${situation}`, () => {
      const deployed = { nodes: new Map([["wk", { disks: [system, data] }]]), vmRecords: { vms: { wk: vm } } };
      const results = ["removal", "deletion"].map((cause) =>
        disksDeletedWith({ name: "wk", vmId: 100, config: { scsi0, ...config } }, deployed, cause)
          .map(({ isRefused }) => ({ true: "refused", false: "warned" })[isRefused])
          .join(),
      );
      assert.deepEqual(results, [onRemoval, onDestroy]);
    });
  }

  it("is only taken for ours with another size if it has our interface and volume", () => {
    const deployed = { nodes: new Map(), vmRecords: { vms: { wk: record } } };
    const textOf = (config: object) =>
      disksDeletedWith({ name: "wk", vmId: 100, config }, deployed, "removal")[0].message;
    assert.match(textOf({ scsi1: disk(1, 500) }), /which had 100 GiB, and can be another disk/);
    for (const config of [{ scsi1: disk(4, 500) }, { scsi4: disk(1, 500) }])
      assert.match(textOf(config), /attached by hand/);
  });
});

it("a replaced system disk is ours while the previous one is still detached", () => {
  const evidence = { before: record, wanted: [system], stored: [system], isImported: false };
  const { disks } = provenDisks({ scsi0: disk(5, 40), unused0: volume(0) }, evidence);
  assert.deepEqual(disks, [{ ...system, volume: volume(5) }]);
});

it("the system disk stays in the record while the data disk is detached", () => {
  const evidence = { before: record, wanted: [], stored: [], isImported: false };
  assert.deepEqual(provenDisks({ scsi0, unused0: volume(1) }, evidence).disks, record.disks);
});

it("a disk is misplaced if it is on another interface, but not if only its volume's name is", () => {
  const keysIn = (config: object) => misplacedDisks({ scsi0, ...config }, record.disks).map(({ key }) => key);
  assert.deepEqual([keysIn({ scsi4: disk(1, 100) }), keysIn({ scsi4: disk(1, 500) })], [["scsi4"], []]);
});

describe("a volume with the ID of a deleted VM", () => {
  for (const [holder, guest, isLent] of [
    ["another VM", { vmId: 200, config: { scsi10: disk(1, 9) } }, true],
    ["a container", { vmId: 200, config: { mp0: disk(1, 9) } }, true],
    ["the VM itself", { vmId: 100, config: { scsi1: disk(1, 9) } }, false],
    ["a VM at another endpoint", { vmId: 200, group: ["b"], config: { scsi1: disk(1, 9) } }, false],
    ["the description of a VM", { vmId: 200, config: { description: volume(1) } }, false],
  ] as const) {
    it(`${isLent ? "stops" : "does not stop"} the deletion if ${holder} has it`, () =>
      assert.equal(lentVolumeProblems({ name: "wk", vmId: 100, host: "a" }, [guest]).length, Number(isLent)));
  }
});
