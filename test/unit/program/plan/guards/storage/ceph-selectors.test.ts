import assert from "node:assert/strict";
import { valueAt } from "../../../../../../src/config/schema-tree.ts";
import { StoredResources } from "../../../../../../src/model/stored-resources.ts";
import { deployedIn } from "../../../../../../src/program/read/deployed.ts";
import { check } from "../../images/site.ts";

describe("Ceph's disks beside proxmox-csi", () => {
  const csi = { settings: { url: "https://pve.example.net", storageClasses: [{ name: "lvm", storage: "lvm" }] } };
  const first = { by: "path", filter: "^/dev/disk/by-path/.*-scsi-0:0:0:1$" };
  const listed = (path: string) => ({ by: "node", devices: { xwk01: [path] } });

  function risks(disks: object, dataDisksGiB: unknown[], { values = {}, hasCsi = true, ...more } = {}): string {
    const ceph = { settings: { disks, blockPools: [{ name: "a", copies: 1 }] }, values };
    const addons = { "rook-ceph": true, "rook-ceph-cluster": ceph, ...(hasCsi && { "proxmox-csi": csi }) };
    const changes = { workers: { wk: { count: 1, dataDisksGiB } }, addons, ...more };
    const { plan, problems } = check(changes, {}, deployedIn(StoredResources.none));
    assert.deepEqual(problems, []);
    return (plan.decisions ?? []).map(({ risk }) => /selects (.*), where/.exec(risk)?.[1]).join();
  }

  it("can be the data disks of each node", () => {
    for (const disks of [first, listed("/dev/sdb"), listed("/dev/disk/by-id/scsi-0QEMU_QEMU_HARDDISK_drive-scsi1")])
      assert.equal(risks(disks, [100]), "");
  });

  describe("without a selector", () => {
    function plan(workers: object, more = {}) {
      const ceph = { settings: { blockPools: [{ name: "a", copies: 1 }], ...more } };
      const addons = { "rook-ceph": true, "rook-ceph-cluster": ceph, "proxmox-csi": csi };
      return check(
        { controlPlanes: { count: 1, dataDisksGiB: [50] }, workers, addons },
        {},
        deployedIn(StoredResources.none),
      );
    }
    const disk = (slot: number) => ({ name: `/dev/disk/by-id/scsi-0QEMU_QEMU_HARDDISK_drive-scsi${slot}` });
    const workers = { wk: { count: 1, dataDisksGiB: [100, "none", 100] }, web: { count: 1, firstSuffix: 60 } };

    it("are the data disks of the VMs that run Ceph, and need no decision", () => {
      const selected = (more: object) => {
        const { plan: planned, problems } = plan(workers, more);
        assert.deepEqual([problems, planned.decisions], [[], undefined]);
        const { values } = planned.addons.find(({ name }) => name === "rook-ceph-cluster") ?? assert.fail();
        return valueAt(values, ["cephClusterSpec", "storage", "nodes"]);
      };
      const worker = { name: "xwk01", devices: [disk(1), disk(3)] };
      assert.deepEqual(selected({}), [worker]);
      assert.deepEqual(selected({ onControlPlanes: true }), [{ name: "xcp01", devices: [disk(1)] }, worker]);
    });

    it("must be listed if there are none", () => {
      assert.match(plan({ wk: { count: 1 } }).problems.join(), /disks: is required, because no VM that can run Ceph/);
    });

    it("must be listed on bare metal, where `dataDisksGiB` has no effect", () => {
      const metal = [{ role: "worker", suffix: 21, maintenanceAddress: "192.0.2.21", installDisk: { type: "nvme" } }];
      const addons = { "rook-ceph": true, "rook-ceph-cluster": true };
      const problems = check({ workers: {}, metal, addons }, {}, deployedIn(StoredResources.none)).problems.join();
      assert.match(problems, /disks: is required on bare metal/);
      assert.doesNotMatch(problems, /dataDisksGiB/);
    });
  });

  const all = { values: { cephClusterSpec: { storage: { useAllDevices: true } } } };
  for (const [title, disks, sizes, more, path] of [
    ["a node without that disk", first, [], {}, /scsi-0:0:0:1 on xwk01$/],
    ["a removed disk", first, ["none", 100], {}, /scsi-0:0:0:1 on xwk01$/],
    ["a wide filter", { by: "path", filter: "scsi-0:0:0:[1-9]$" }, [100], {}, /scsi-0:0:0:2 on xwk01$/],
    ["a name that a volume can take", listed("/dev/sdb"), ["none", 100], {}, /^\/dev\/sdb on xwk01$/],
    ["all devices", first, [100], all, /drive-scsi2 on xwk01$/],
  ] as const) {
    it(`need a decision with ${title}`, () => assert.match(risks(disks, [...sizes], more), path));
  }

  it("need none without the plugin, or if the stack file accepts the risk", () => {
    assert.equal(risks(first, [], { hasCsi: false }), "");
    assert.equal(risks(first, [], { acceptRisks: { "ceph-selects-pod-volumes": true } }), "");
  });
});
