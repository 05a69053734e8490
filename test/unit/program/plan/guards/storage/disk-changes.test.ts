import assert from "node:assert/strict";
import { StoredResources } from "../../../../../../src/model/stored-resources.ts";
import { removedFrom } from "../../../../../../src/program/plan/guards/storage/removed-disks.ts";
import { planCluster } from "../../../../../../src/program/plan/plan.ts";
import { deployedIn } from "../../../../../../src/program/read/deployed.ts";
import { problemLines } from "../../../../../support/problem-lines.ts";
import { sharedValue, testCluster, testShared } from "../../../../../support/site.ts";

const component = "urn:pulumi:luna::orrery::orrery:index:TalosCluster";
const type = "proxmoxve:index/vmLegacy:VmLegacy";
const disk = (name: string, size: number) => ({ interface: name, size, datastoreId: "disks" });

/** Returns the state of two workers with a system disk of 64 GiB and these data disks. */
function stateWith(sizes: number[], edit = (all: ReturnType<typeof disk>[]) => all): ReturnType<typeof deployedIn> {
  const disks = edit([64, ...sizes].map((size, index) => disk(`scsi${index}`, size)));
  return deployedIn(
    StoredResources.of(
      ["lunawk01", "lunawk02"].map((name, index) => ({
        urn: `${component}$${type}::${name}`,
        type,
        outputs: { vmId: 102_021 + index, disks },
      })),
    ),
  );
}

function problems(config: Record<string, unknown>, deployed = stateWith([100])): string[] {
  const proxmox = sharedValue().proxmox as { storages: object };
  const storages = { ...proxmox.storages, fast: { shared: true, content: ["images"] } };
  const { wk, ...others } = config;
  const workers = { wk: { count: 2, dataDisksGiB: [100], ...(wk as object) } };
  const luna = testCluster({ id: 102, ...others, workers }, "luna");
  const files = { shared: testShared({ proxmox: { ...proxmox, storages } }), clusters: { luna } };
  return problemLines(() => planCluster("luna", files, { deployed })).map((line) =>
    line.replace("Pulumi.luna.yaml: orrery:cluster.", ""),
  );
}

describe("disks of a deployed cluster", () => {
  const smaller = "for smaller disks, add a pool with them, deploy it, then remove this one";
  const cases: [config: Record<string, unknown>, says: string[]][] = [
    [{}, []],
    [{ wk: { diskGiB: 80, dataDisksGiB: [100, 50] } }, []],
    [
      { wk: { diskGiB: 32 } },
      [
        `workers.wk.diskGiB: cannot shrink the disk scsi0 of lunawk01, which has 64 GiB; this also affects lunawk02 (found 32, expected 64 or more; ${smaller})`,
      ],
    ],
    [
      { overrides: { lunawk02: { dataDisksGiB: [50] } } },
      [
        `overrides.lunawk02.dataDisksGiB: cannot shrink the disk scsi1 of lunawk02, which has 100 GiB (found 50, expected 100 or more; ${smaller})`,
      ],
    ],
    [
      { wk: { dataDisksGiB: undefined } },
      [
        "workers.wk.dataDisksGiB: cannot remove scsi1 of lunawk01, lunawk02, because the data would be lost (permanently delete the data with `allowDataLoss: [lunawk01/scsi1, lunawk02/scsi1]`; see docs/volumes.md#remove-a-data-disk)",
      ],
    ],
    [{ wk: { dataDisksGiB: ["none"] }, allowDataLoss: ["lunawk01/scsi1", "lunawk02/scsi1"] }, []],
    [
      { allowDataLoss: ["lunawk01/scsi1"] },
      [
        'allowDataLoss[0]: is a disk that the stack file still has (found "lunawk01/scsi1"; remove it from the list, or replace the disk\'s entry in dataDisksGiB with `none`)',
      ],
    ],
    [
      { nodes: { storage: "fast" } },
      [
        'nodes.storage: cannot move the disk scsi0 of lunawk01 to another storage while the VM runs; this also affects lunawk02 (found "fast", expected disks; move scsi0 and scsi1 of lunawk01, scsi0 and scsi1 of lunawk02 in Proxmox VE (Hardware > Disk Action > Move Storage), run pulumi refresh, then run `up`, which drains and restarts each VM to move its EFI disk and cloud-init drive)',
      ],
    ],
  ];
  for (const [config, says] of cases) {
    it(says[0] ?? `accepts ${JSON.stringify(config)}`, () => assert.deepEqual(problems(config), says));
  }

  it("reports a wrong size as a size", () => {
    assert.throws(() => problems({ wk: { dataDisksGiB: [0] } }), /is too small.*1 to 65536/s);
    assert.throws(() => problems({ wk: { dataDisksGiB: ["large"] } }), /a number without a unit, or none/);
  });

  it("names the disk whose entry was deleted, and not those that have moved up", () => {
    assert.deepEqual(problems({ wk: { dataDisksGiB: [{ sizeGiB: 50 }, 300] } }, stateWith([100, 50, 300])), [
      "workers.wk.dataDisksGiB: cannot remove scsi1 of lunawk01, lunawk02 this way, because each entry belongs to the interface at its position (write `[none, { sizeGiB: 50 }, 300]`, and permanently delete the data with `allowDataLoss: [lunawk01/scsi1, lunawk02/scsi1]`; see docs/volumes.md#remove-a-data-disk)",
    ]);
  });

  const moved = (list: string, disks: string) =>
    new RegExp(`^[^\\n]*cannot remove ${disks} of lunawk01, lunawk02 this way.*write .\\[${list}\\].`);
  const rows: [situation: string, entries: unknown[], state: ReturnType<typeof deployedIn>, says: RegExp][] = [
    [
      "the state lists the disks in another order",
      [50, 300],
      stateWith([100, 50, 300], (all) => all.toReversed()),
      moved("none, 50, 300", "scsi1"),
    ],
    [
      "an earlier removal has left `none`",
      ["none", 300],
      stateWith([1, 50, 300], (all) => all.toSpliced(1, 1)),
      moved("none, none, 300", "scsi2"),
    ],
    ["the kept disk is as large as the system disk", [64], stateWith([100, 64]), moved("none, 64", "scsi1")],
    [
      "two disks differ only in their storage",
      [100],
      stateWith([100, 100], (all) => all.with(1, { ...all[1], datastoreId: "fast" })),
      moved("none, 100", "scsi1"),
    ],
    [
      "the other disk grows",
      [200],
      stateWith([100, 50]),
      /cannot remove scsi2 of lunawk01, lunawk02, because the data would be lost/,
    ],
  ];
  for (const [situation, dataDisksGiB, state, says] of rows)
    it(`names the removed disk if ${situation}`, () =>
      assert.match(problems({ wk: { dataDisksGiB } }, state).join(), says));

  it("removes no disk of bare metal, of an imported VM, or of a node without stored disks", () => {
    const vm = { disks: [{ interface: "scsi0" }] };
    for (const node of [{}, { vm: { ...vm, isImported: true } }])
      assert.deepEqual(removedFrom({ name: "lunawk01", ...node }, stateWith([100])), []);
    assert.deepEqual(removedFrom({ name: "wk", vm }, { nodes: new Map([["wk", {}]]) }), []);
  });

  it("does not take the consent for one of two equal disks as that for the other", () => {
    const allowDataLoss = ["lunawk01/scsi1", "lunawk02/scsi1"];
    assert.equal(problems({ allowDataLoss }, stateWith([100, 100])).length, 1);
    assert.match(
      problems({ allowDataLoss }, stateWith([100, 100])).join(),
      /cannot remove scsi2 of lunawk01, lunawk02.*to remove another disk, replace its entry with `none`/,
    );
  });
});
