import assert from "node:assert/strict";
import { deletedDisks } from "../../../../../stacks/checks/storage/disks-deleted-with-vm.ts";

describe("the disks of a removed node", () => {
  const silent = { kind: "unknown", reason: "timeout" };
  const own = (config: object) => ({ kind: "own", guest: { config } });
  for (const [situation, ownership, live, isRefused] of [
    ["it has none", own({}), { host: "a" }, false],
    ["one was detached", own({ unused0: "lvm:vm-100-disk-1" }), { host: "a" }, true],
    ["its VM cannot be read", silent, { host: "a" }, true],
    ["its host is offline", silent, { host: "a", isOffline: true }, false],
    ["Proxmox VE does not list it", silent, undefined, false],
    ["another guest has its ID", { kind: "lost" }, { host: "a" }, false],
  ] as const) {
    it(`${isRefused ? "stop" : "do not stop"} the run if ${situation}`, () => {
      const deployed = { nodes: new Map([["wk", { live }]]), vmRecords: { vms: { wk: { disks: [] } } } };
      const found = deletedDisks([{ claim: { name: "wk", vmId: 100 }, ownership }] as never, deployed as never);
      assert.deepEqual(
        found.map((each) => each.isRefused),
        isRefused ? [true] : [],
      );
    });
  }
});
