import assert from "node:assert/strict";
import { deleteDetached, detachedVolumes } from "../../../../../src/operations/nodes/vms/detached-disks.ts";

describe("the volumes of disks that leave a VM", () => {
  const vm = (...numbers: number[]) => ({
    disks: numbers.map((number) => ({
      interface: `scsi${number}`,
      datastoreId: "tank",
      pathInDatastore: `vm-1-disk-${number}`,
    })),
  });
  const deleted = (value: object, named: string, more = {}): string[] => {
    const ownDisks = [1, 2].map((n) => ({
      interface: `scsi${n}`,
      storage: "tank",
      sizeGiB: 8,
      volume: `tank:vm-1-disk-${n}`,
    }));
    const update = {
      record: { disks: ownDisks },
      stack: "x",
      old: vm(0, 1, 2),
      next: vm(0),
      config: { isKnown: true, value },
      isImported: false,
      ...more,
    };
    return detachedVolumes(update as never, (disk) => disk === named);
  };

  it("are only deleted if the user has named them", () => {
    const value = { scsi1: "tank:vm-1-disk-1,size=8G", scsi2: "tank:vm-1-disk-2,size=8G" };
    assert.deepEqual(deleted(value, "scsi2"), ["tank:vm-1-disk-2"]);
  });

  it("are kept if the VM is imported, or cannot be read", () => {
    const value = { scsi1: "tank:vm-1-disk-1,size=8G" };
    for (const more of [{ isImported: true }, { config: { isKnown: false, reason: "no route" } }])
      assert.deepEqual(deleted(value, "scsi1", more), []);
  });

  it("do not include a volume that has taken the interface after an interrupted removal", () => {
    for (const volume of ["tank:vm-1-disk-3", "tank:vm-9999-pvc-1"])
      assert.deepEqual(deleted({ scsi1: `${volume},size=8G`, unused0: "tank:vm-1-disk-1" }, "scsi1"), []);
  });
});

describe("the deletion of a detached volume", () => {
  async function remove(config: object | Error) {
    const requests: unknown[] = [];
    const api = {
      call: async () => (config instanceof Error ? Promise.reject(config) : config),
      run: async (...request: unknown[]) => void requests.push(request),
    };
    const warnings = await deleteDetached(api as never, { vmId: 1, host: "a" }, ["tank:vm-1-disk-1"]);
    return { requests, warnings };
  }

  it("leaves the other unused disks", async () => {
    assert.deepEqual(await remove({ unused0: "tank:vm-1-disk-7", unused1: "tank:vm-1-disk-1" }), {
      requests: [["POST", "/nodes/a/qemu/1/config", { delete: "unused1" }]],
      warnings: [],
    });
  });

  for (const [situation, config, reason] of [
    ["it is still attached", { scsi1: "tank:vm-1-disk-1", unused0: "tank:vm-1-disk-7" }, /: it is not an unused disk/],
    ["the VM cannot be read", new Error("no route"), /: no route; remove it from VM 1 in Proxmox VE/],
  ] as const) {
    it(`only warns if ${situation}`, async () => {
      const { requests, warnings } = await remove(config);
      assert.deepEqual(requests, []);
      assert.match(warnings.join(), reason);
    });
  }
});
