import assert from "node:assert/strict";
import type { HostedCluster } from "../../../../../src/features/hosts/operations/hosted-cluster.ts";
import { findStrayVms, withoutCopies } from "../../../../../src/features/hosts/operations/stray-vms.ts";
import { VmControl } from "../../../../../src/proxmox/vms/vm-control.ts";
import type { ListedGuest } from "../../../../../src/proxmox/vms/vm-inventory.ts";

describe("VMs that no state lists, if their host fails a request", () => {
  const fail = () => Promise.reject(new Error("timeout"));
  const vms = new VmControl({ call: fail, run: fail });
  const vmWith = (status: string) =>
    ({ vmId: 102_023, isVm: true, host: "pve01", name: "lunawk03", tags: ["talos", "worker"], status }) as ListedGuest;

  it("are no nodes if they are listed as stopped, so that `power-on` starts no copy", async () => {
    const [stopped, running] = [{ vm: vmWith("stopped") }, { vm: vmWith("running") }];
    const hosted = { cluster: { nodes: [] } } as unknown as HostedCluster;
    assert.deepEqual(await withoutCopies([stopped, running], hosted, vms), [running]);
  });

  it("have the reason why their cluster is unknown", async () => {
    const vm = vmWith("running");
    const inventory = { hosts: [], guests: [vm], hiddenIds: new Map() };
    assert.deepEqual(await findStrayVms([], inventory, vms), [{ vm, problem: "timeout" }]);
  });
});
