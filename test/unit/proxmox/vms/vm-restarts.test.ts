import assert from "node:assert/strict";
import { restartingInputs } from "../../../../src/proxmox/vms/vm-restarts.ts";

describe("the inputs for which the provider restarts a VM", () => {
  const disk = { interface: "scsi0", datastoreId: "nfs", size: 40, aio: "io_uring" };
  const next = {
    ...{ cpu: { cores: 2, type: "host", __defaults: ["type"] }, disks: [disk], machine: "q35" },
    ...{ efiDisk: { datastoreId: "nfs", fileFormat: "raw" }, initialization: { datastoreId: "nfs" } },
  };
  const state = {
    ...{ ...next, cpu: { cores: 2, type: "host", units: 1024, flags: [], numa: false }, usbs: [], watchdog: null },
    efiDisk: { datastoreId: "nfs", fileFormat: "qcow2" },
    initialization: { datastoreId: "nfs", fileFormat: "qcow2", upgrade: true, dns: null },
  };
  const smaller = [{ ...disk, size: 30 }];
  const cases: [stored: object, names: string[], options?: string][] = [
    [{ tags: ["other"], vga: { type: "qxl" }, disks: smaller }, []],
    [{ initialization: { datastoreId: "" } }, ["initialization"]],
    [{ initialization: { datastoreId: "nfs", dns: { domain: "example.net" } } }, ["initialization"]],
    [{ efiDisk: { datastoreId: "local" }, machine: "pc-q35-9.0" }, ["efiDisk", "machine"]],
    [{ cpu: { cores: 2, type: "host", flags: ["+aes"] } }, ["cpu"]],
    [{ rngs: [{ source: "/dev/urandom" }] }, ["rngs"]],
    [{ disks: smaller, hotplug: "network" }, ["disks"]],
    [{ disks: [{ ...disk, datastoreId: "local" }] }, ["disks"]],
    [{ disks: smaller }, ["disks"], "size=30G"],
    [{ disks: smaller }, ["disks"], "aio=io_uring,queues=4"],
  ];
  for (const [stored, names, options = "aio=io_uring"] of cases) {
    it(`are [${names}] for ${JSON.stringify(stored)} and ${options}`, () => {
      assert.deepEqual(restartingInputs({ ...state, ...stored }, next, { scsi0: `nfs:disk,${options}` }), names);
    });
  }
});
