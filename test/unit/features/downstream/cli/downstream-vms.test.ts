import assert from "node:assert/strict";
import { type Circumstances, clusterStep } from "../../../../../src/features/backups/cli/recover/decide.ts";
import { downstreamRemains } from "../../../../../src/features/downstream/cli/downstream-vms.ts";
import type { Inventory } from "../../../../../src/proxmox/vms/vm-inventory.ts";

describe("the recovery of a lost management cluster", () => {
  const worker = {
    isVm: true,
    vmId: 101_501,
    name: "media-workers-a",
    tags: ["orrery-template", "workers"],
    status: "stopped",
  };
  const found = (guests: object[], hosts: object[] = []): Circumstances =>
    downstreamRemains({ isKnown: true, value: { guests, hosts } as Inventory }, ["media"], 101);
  const stepOf = (given: Circumstances): string =>
    Object.values(
      clusterStep({ hasQuorum: false, nodes: [{ name: "cp", role: "controlplane", state: "lost" }] }, given),
    ).join(" ");

  it("names downstream VMs that are off, and restores etcd once they run", () => {
    assert.match(stepOf(found([worker])), /^blocked .*media-workers-a; start them/);
    assert.match(stepOf(found([{ ...worker, name: "tenant-workers-a" }])), /^blocked .*tenant-workers-a/);
    assert.equal(stepOf(found([{ ...worker, status: "running" }])), "rebuild cp latest");
    assert.equal(stepOf({ ...found([worker]), etcd: "latest" }), "rebuild cp latest");
  });

  it("only starts empty without a complete list of the VMs if the user says so", () => {
    const silent = downstreamRemains({ isKnown: false, reason: "timeout" }, ["media"], 101);
    for (const given of [silent, found([], [{ name: "pve02", problem: "timeout" }])]) {
      assert.match(stepOf(given), /^blocked .*timeout/);
      assert.equal(stepOf({ ...given, etcd: "none" }), "rebuild cp none");
    }
  });

  it("ignores other guests, and the machines of other management clusters", () => {
    const others = [
      { ...worker, vmId: 100, name: "media-server", tags: [] },
      { ...worker, vmId: 102_501 },
    ];
    assert.equal(stepOf(found(others)), "rebuild cp none");
  });
});
