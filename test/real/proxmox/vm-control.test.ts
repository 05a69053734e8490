import assert from "node:assert/strict";
import { ProxmoxApi } from "../../../machines/proxmox/api.ts";
import { pendingKeys, VmControl } from "../../../machines/proxmox/vms/vm-control.ts";
import { requireWithin } from "../../../machines/wait.ts";
import { MigrationTargets } from "../../../operations/hosts/migration-target.ts";
import { target } from "./support/suite.ts";

describe("the requests with which commands control a VM", () => {
  const { api, hosts, pool, diskStorage } = target;
  const [host = ""] = hosts;
  const vm = { vmId: target.firstVmId + 11, host };
  const vms = new VmControl(new ProxmoxApi({ insecure: false }, process.env));
  const node = { name: "control", role: "worker" as const, address: "", hosts };

  before(async () => {
    const hardware = { memory: 128, cores: 1, scsihw: "virtio-scsi-pci", scsi0: `${diskStorage.name}:1` };
    const options = { vmid: vm.vmId, name: node.name, pool, tags: "luna", onboot: 1 };
    await api.change("POST", `/nodes/${host}/qemu`, { ...options, ...hardware });
    await vms.start(vm);
  });
  after(async () => {
    const path = `/nodes/${(await vms.locate(vm)).host}/qemu/${vm.vmId}`;
    await api.change("POST", `${path}/status/stop`);
    await api.change("DELETE", `${path}?purge=1`);
  });

  it("mark it, and restore its tags and its start at boot", async () => {
    await vms.markMaintenance(vm, host, true);
    await vms.markShutdown(vm, true);
    const { maintainedHost, isShutDown } = await vms.locate(vm);
    assert.deepEqual([maintainedHost, isShutDown, (await vms.config(vm)).onboot], [host, true, 0]);
    await vms.unmarkMaintenance(vm);
    await vms.markShutdown(vm, false);
    const { tags, onboot } = await vms.config(vm);
    assert.deepEqual([tags, onboot], ["luna", 1]);
  });

  it("find and apply pending changes", async () => {
    await api.change("PUT", `/nodes/${host}/qemu/${vm.vmId}/config`, { cores: 2, delete: "scsihw" });
    assert.deepEqual(pendingKeys(await vms.settings(vm)), ["cores", "scsihw"]);
    await vms.restart(vm);
    await requireWithin(120, async () => ((await vms.isRunning(vm)) ? [] : ["the VM has not started"]));
    assert.deepEqual([pendingKeys(await vms.settings(vm)), (await vms.config(vm)).cores], [[], 2]);
  });

  it("choose a host, migrate it there, and shut it down", async function () {
    if (hosts.length < 2) this.skip();
    const targets = new MigrationTargets(vms, await vms.inventory());
    const { target: other, reason } = await targets.choose({ node, vm: await vms.locate(vm) }, []);
    await vms.migrate(vm, other ?? assert.fail(reason));
    const moved = await vms.locate(vm);
    assert.deepEqual([moved.host, await vms.isRunning(moved)], [other, true]);
    await vms.shutdown(moved, 5);
    assert.equal(await vms.isRunning(moved), false);
  });
});
