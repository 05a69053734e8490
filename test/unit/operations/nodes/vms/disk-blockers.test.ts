import assert from "node:assert/strict";
import { emptyEntryProblem } from "../../../../../src/operations/nodes/vms/disk-blockers.ts";
import { findObstacle } from "../../../../../src/operations/nodes/vms/update-blockers.ts";
import { apiWith } from "../../../../support/guards.ts";
import { table } from "../../../../support/tables.ts";
import { disk, ours, record, scsi0, volume } from "../../../../support/vm-disks.ts";

const [system, data] = [{ interface: "scsi0" }, { interface: "scsi1" }];
table("an update after a refresh", (disks) => emptyEntryProblem({ stack: "x", old: { disks } }), [
  ["that has found all disks", [system, data], undefined],
  ["that has missed the last disk", [system, {}], /^a disk was missing at the last refresh, .* up x --refresh`/],
  ["that has missed an earlier disk, whose entry must stay", [{}, data], undefined],
  ["of a VM without disks", [], undefined],
  ["of a VM without a list of disks", undefined, undefined],
]);

describe("an update that enlarges a data disk from 100 to 200 GiB", () => {
  const vm = (data: object) => ({
    ...{ vmId: 100, nodeName: "a" },
    disks: [
      { interface: "scsi0", datastoreId: "lvm", size: 40 },
      { interface: "scsi1", datastoreId: "lvm", size: 100, ...data },
    ],
  });
  const refresh = /^the size or the volume of scsi1 has changed in Proxmox VE; run `.*refresh -s x` first$/;
  const movedByHand = { disks: [record.disks[0], { ...record.disks[1], planned: { storage: "lvm", sizeGiB: 100 } }] };
  for (const [situation, config, problem, { old = {}, next = {}, own = {} } = {}] of [
    ["it was renamed", { scsi0: ours(1, 40), scsi1: ours(2, 100) }],
    ["it was enlarged to 150 GiB", { scsi1: ours(1, 150) }],
    ["it was moved, and its source kept", { scsi1: ours(0, 100, "tank"), unused0: volume(1) }],
    ["it was deleted", {}],
    [
      "it was deleted beside the source of a move",
      { unused0: volume(7) },
      undefined,
      { own: { spareVolumes: [volume(7)] } },
    ],
    ["it was enlarged to 300 GiB", { scsi1: ours(1, 300) }, refresh],
    ["a failed update has stored 300 GiB", { scsi1: ours(1, 100) }, refresh, { old: { size: 300 } }],
    [
      "the run's own refresh has found it moved",
      { scsi1: ours(0, 100, "tank") },
      refresh,
      { old: { datastoreId: "tank" }, own: movedByHand },
    ],
    [
      "it was deleted, and the system disk has its name",
      { scsi0: ours(1, 40) },
      refresh,
      { old: { pathInDatastore: "vm-100-disk-1" } },
    ],
    ["it was detached", { unused0: volume(1) }, /^its disk scsi1 \(lvm:vm-100-disk-1\) is now unused0, .* attach it/],
    [
      "it was renamed, and then detached",
      { unused0: volume(2) },
      /its data can be on unused0 \(lvm:vm-100-disk-2\); .* the right one/,
    ],
    [
      "it was moved, and then detached",
      { unused0: volume(1), unused1: volume(0, "tank") },
      /its data can be on unused0 \(lvm:vm-100-disk-1\) or unused1 \(tank:vm-100-disk-0\); .* the right one/,
    ],
    ["another interface has its name", { scsi4: disk(1, 100) }, /its data can be on scsi4 /],
    [
      "it was exchanged for a disk like it",
      { scsi1: disk(2, 100), unused0: volume(1) },
      /^scsi1 \(lvm:vm-100-disk-2, 100 GiB\) .* if it has the node's data, remove unused0 .* if unused0 \(lvm:vm-100-disk-1\) has the data, run `qm set 100 --scsi1 <that volume>`/,
    ],
    [
      "it was deleted for a larger disk",
      { scsi1: disk(1, 500) },
      /if it has the node's data, give it { sizeGiB: 500, storage: lvm } .* if it is not the node's, give it to another VM/,
    ],
    [
      "another disk has its interface, and there is no record",
      { scsi1: disk(1, 150) },
      /take over scsi1 .* first deploy scsi1 with { sizeGiB: 150, storage: lvm } if it is the node's/,
      { own: { disks: record.disks.map(({ volume: _, ...each }) => each) } },
    ],
  ]) {
    it(`is ${problem ? "refused" : "allowed"} if ${situation}`, async () => {
      const update = {
        ...{ stack: "x", old: vm(old), next: vm({ size: 200, ...next }), isImported: false },
        config: { isKnown: true, value: { scsi0, ...config } },
        record: { ...record, ...own },
      };
      const found = await findObstacle(apiWith(), update);
      const encrypted = (await findObstacle(apiWith(), { ...update, diskEncryption: "tpm" }))?.reason ?? "";
      assert.equal(/only opens with the TPM/.test(encrypted), /to another VM/.test(encrypted), encrypted);
      assert.doesNotMatch(found?.reason ?? "", /encrypted/);
      assert.match(found?.reason ?? "", problem ?? /^$/);
      assert.doesNotMatch(found?.reason ?? "", /\bdetach scsi/);
    });
  }
});
