import assert from "node:assert/strict";
import { RequestError } from "../../../../../src/model/request-error.ts";
import { findObstacle } from "../../../../../src/operations/nodes/vms/update-blockers.ts";
import type { ProxmoxApi } from "../../../../../src/proxmox/api.ts";
import { blockingVolume } from "../../../../../src/proxmox/leftover-volumes.ts";
import { describedDisks } from "../../../../../src/proxmox/vms/disk-ownership.ts";
import { emptied } from "../../../../../src/proxmox/vms/vm-changes.ts";
import type { VmConfig } from "../../../../../src/proxmox/vms/vm-control.ts";
import { requireDeletable, requireUnlocked } from "../../../../../src/proxmox/vms/vm-lock.ts";

describe("obstacles to the update of a VM", () => {
  const disk = (name: string, size: number) => ({ interface: name, datastoreId: "lvm", size });
  const old = {
    ...{ vmId: 7, nodeName: "a", disks: [disk("scsi0", 40)], networkDevices: [{ bridge: "vmbr0" }] },
    ...{ efiDisk: { datastoreId: "nfs" }, initialization: { datastoreId: "nfs", fileFormat: "qcow2" } },
  };
  const grown = { disks: [disk("scsi0", 50)] };

  /** @param replies by the last part of their path; other requests fail */
  async function find(
    change: object,
    value?: VmConfig,
    replies: Record<string, unknown> = {},
    more = {},
  ): Promise<string> {
    const all = { pending: [], ...replies };
    const call = async (_: string, path: string) => all[path.replace(/.*\/|\?.*/g, "")] ?? assert.fail("no reply");
    const config = value ? { isKnown: true as const, value } : { isKnown: false as const, reason: "no reply" };
    const update = {
      stack: "x",
      old,
      next: { ...old, ...change },
      config,
      isImported: false,
      record: { disks: describedDisks(old) },
      ...more,
    };
    return (await findObstacle({ call } as ProxmoxApi, update))?.reason ?? "";
  }

  it("are foreign disks on any bus, but no drives, unused disks or volumes of pods", async () => {
    const own = {
      scsi0: `lvm:vm-7-disk-0,size=${old.disks[0].size}G`,
      scsi1: "lvm:vm-9999-pvc-1",
      ide0: "none,media=cdrom",
      unused0: "lvm:a",
    };
    assert.equal(await find(grown, own), "");
    const config = { ...own, sata0: "/dev/disk/by-id/usb-0:0,size=3907018584K", virtio3: "lvm:vm-8-disk-0,size=1T" };
    assert.match(
      await find(grown, config),
      /sata0 \(\/dev\S+, 3726 GiB\), virtio3 \(\S+, 1024 GiB\), .*name; run `qm disk resize 7 scsi0 50G`/,
    );
    assert.equal(await find({ tags: ["a"] }, config), "");
  });

  it("are a foreign disk in the place of a new one, unless that describes it", async () => {
    const added = (size: number) => find({ disks: [...old.disks, disk("scsi1", size)] }, { scsi1: "lvm:a,size=500G" });
    assert.match(await added(100), /take over scsi1/);
    assert.equal(await added(500), "");
  });

  it("are a UUID that the update or the next power cycle would replace", async () => {
    const smbios1 = "uuid=7d3a01ca-1d21-4a74-b2c4-6acf5985d315";
    assert.match(await find({ smbios: { serial: "a" } }, { smbios1 }), /would replace its UUID/);
    const pending = [{ key: "smbios1", value: smbios1, delete: 1 }];
    assert.match(await find({ tags: ["a"] }, {}, { pending }), /qm set 7 --revert smbios1/);
  });

  it("are devices that were added by hand, if the update changes their kind", async () => {
    const [config, usbs] = [{ usb0: "host=1-2" }, [{ mapping: "zigbee" }]];
    assert.match(await find({ usbs }, config), /would remove the USB device usb0 \(host=1-2\), .* `usbDevices`/);
    assert.equal(await find({ tags: ["a"] }, config), "");
    assert.equal(await find({ usbs }, config, {}, { record: { disks: [], devices: ["usb host=1-2"] } }), "");
  });

  it("are foreign network cards", async () => {
    const config = { net1: "virtio=BC:24:11:00:00:01,bridge=san", net2: "virtio=02:24:02:00:00:07,bridge=old" };
    const first = { bridge: "vmbr0", mtu: 1400 };
    assert.match(await find({ networkDevices: [first] }, config), /take over net1 \(bridge san\), which/);
    assert.equal(await find({ networkDevices: [first, { bridge: "san" }] }, config, { network: [] }), "");
  });

  it("are unknown disks and snapshots", async () => {
    for (const change of [grown, { efiDisk: { datastoreId: "lvm" } }]) {
      assert.equal(await find(change), "cannot check its VM: no reply; fix the cause, then try again");
    }
  });

  it("are snapshots, a leftover drive and the stored format for a move to another storage", async () => {
    const snapshot = [{ name: "current" }, { name: "s" }];
    assert.match(await find({ efiDisk: { datastoreId: "lvm" } }, {}, { snapshot }), /run `qm delsnapshot 7 s` on a/);
    assert.match(await find({ initialization: { datastoreId: "lvm" } }, {}), /would keep the format qcow2/);
    const moved = { initialization: { datastoreId: "lvm", fileFormat: "raw" } };
    const content = [{ volid: "lvm:vm-7-cloudinit" }, { volid: "lvm:vm-77-cloudinit" }];
    assert.match(await find(moved, {}, { content }), /run `pvesm free lvm:vm-7-cloudinit` on a$/);
    assert.equal(await find(moved, { ide2: "lvm:vm-7-cloudinit,media=cdrom" }, { content }), "");
  });

  it("are a leftover drive after a failed move has deleted the previous one", async () => {
    const call = async () => [{ volid: "nfs:7/vm-7-cloudinit.qcow2" }];
    const config = { isKnown: true as const, value: {} };
    const update = {
      stack: "x",
      old: { ...old, initialization: { datastoreId: "" } },
      next: old,
      config,
      isImported: false,
    };
    assert.match((await findObstacle({ call } as unknown as ProxmoxApi, update))?.reason ?? "", /pvesm free nfs:7/);
  });

  it("are local snapshots for a migration to a host without a replica", async () => {
    const replies = {
      migrate: { local_disks: [{ volid: "lvm:vm-7-disk-0", referenced_in_snapshot: { s: 1 } }] },
      replication: [{ target: "b" }],
    };
    assert.equal(await find({ nodeName: "b" }, {}, replies), "");
    assert.match(await find({ nodeName: "c" }, {}, replies), /cannot migrate its local volumes/);
  });

  const local = (volid: string, more = {}) => ({ local_disks: [{ volid, ...more }] });
  const onTarget = (problems: object) => ({ not_allowed_nodes: { b: problems } });
  const image = `local:iso/talos-v1.14.1-${"0".repeat(64)}-nocloud-amd64.iso`;
  for (const [what, migrate, replication, reason] of [
    ["its own local disk", local("lvm:vm-7-disk-0"), [], /^$/],
    ["a replica on the target", local("lvm:vm-7-disk-0"), [{ target: "c" }, { target: "b" }], /^$/],
    ["a replica elsewhere", local("lvm:vm-7-disk-0"), [{ target: "c" }], /only replicates it to c; .* job for b$/],
    ["a pod's local volume", local("lvm:vm-9999-pvc-1"), [], /uses lvm:vm-9999-pvc-1 on a local storage of a/],
    ["another CD image", local("local:iso/rescue.iso", { cdrom: 1 }), undefined, /uses local:iso.rescue.iso/],
    ["the boot image", local(image, { cdrom: 1 }), undefined, /^$/],
    [
      "a storage that the target lacks",
      onTarget({ unavailable_storages: ["lvm"] }),
      [],
      /that host lacks its storage lvm/,
    ],
    ["the boot image's storage", onTarget({ unavailable_storages: ["local"] }), [], /^$/],
    ["an older target", onTarget({ "guest-identity-unsupported": "too old" }), [], /update b first$/],
  ]) {
    it(`are judged for a migration with ${what}`, async () => {
      assert.match(await find({ nodeName: "b" }, {}, { migrate, replication }), reason);
    });
  }

  it("are the protection of a VM that would lose a drive", async () => {
    const config = { protection: 1, scsi0: "lvm:vm-7-disk-0,size=40G" };
    const replies = { snapshot: [], content: [] };
    const hint = /^its VM is protected; run `.*qm set 7 --protection 0` on a first$/;
    const drive = { initialization: { datastoreId: "lvm", fileFormat: "raw" } };
    for (const change of [emptied, drive]) {
      assert.match(await find(change, config, replies), hint);
      assert.equal(await find(change, { ...config, protection: 0 }, replies), "");
    }
    assert.equal(await find(grown, config, replies), "");
  });

  it("are devices of the host for a migration", async () => {
    assert.match(
      await find({ nodeName: "b", name: "wk" }, {}, { migrate: { local_resources: ["usb0"] } }),
      /its VM cannot migrate to b, because it uses usb0 of a; to leave it there, set `host: a` under `overrides.wk`, or remove usb0 in Proxmox VE$/,
    );
  });

  const withData = { ...old, disks: [...old.disks, disk("scsi1", 8)] };
  const ownDisks = describedDisks(withData).map((each, index) => ({ ...each, volume: `lvm:vm-7-disk-${index}` }));
  const [scsi0, scsi1] = ["lvm:vm-7-disk-0,size=40G", "lvm:vm-7-disk-1,size=8G"];
  const [bothGrow, oneLeaves] = [{ disks: [disk("scsi0", 50), disk("scsi1", 9)] }, { disks: old.disks }];
  const hasSnapshot = { snapshot: [{ name: "s" }] };
  const otherSystem = { scsi0: "lvm:vm-7-disk-9,size=40G" };
  const usersDisk = (number: number) => ({ [`scsi${number}`]: `lvm:vm-7-disk-${number},size=5G` });
  const onlyDetach = /does not name; detach scsi\d(, scsi\d)? in Proxmox VE until `up` has finished$/;
  const newDisk = { disks: [...withData.disks, disk("scsi9", 99)] };
  const rows: [situation: string, change: object, config: object, reason?: RegExp, more?: object][] = [
    ["a locked VM", {}, { lock: "migrate" }, /its VM is locked \(migrate\)/],
    [
      "a speed limit that was set by hand",
      bothGrow,
      { scsi1: `${scsi1},mbps_rd=10` },
      /would revert changes in Proxmox VE/,
    ],
    [
      "a data disk that was detached by hand",
      bothGrow,
      { scsi1: "none,media=cdrom", unused0: "lvm:vm-7-disk-1" },
      /is now unused0, and the node would lose its data/,
    ],
    ["such a disk that the update removes", oneLeaves, { scsi1: "none,media=cdrom", unused0: "lvm:vm-7-disk-1" }],
    [
      "a new disk in the position of a removed one",
      { disks: [...old.disks, disk("scsi2", 8)] },
      {},
      /new disk scsi2 the volume of scsi1/,
    ],
    [
      "the snapshots of a VM that loses a disk",
      oneLeaves,
      {},
      /cannot delete a disk while its VM has snapshots/,
      { replies: hasSnapshot },
    ],
    [
      "the snapshots of an imported VM, which keeps its disks",
      oneLeaves,
      {},
      undefined,
      { replies: hasSnapshot, isImported: true },
    ],
    ["a bridge with a smaller MTU", { networkDevices: [{ bridge: "vmbr0", mtu: 9000 }] }, {}, /has an MTU of 1500/],
    [
      "a user's disk as scsi0 of a VM that is emptied",
      { ...emptied, disks: [] },
      otherSystem,
      /scsi0 \(lvm:vm-7-disk-9, 40 GiB\) was attached by hand/,
      { isImported: true },
    ],
    ["a user's disk elsewhere in such a VM", emptied, usersDisk(2)],
    [
      "a user's disk as scsi0 of a VM that only gets tags",
      { tags: [], disks: [] },
      otherSystem,
      undefined,
      { isImported: true },
    ],
    ["the snapshots of a VM that is emptied", emptied, {}, /cannot delete its system disk/, { replies: hasSnapshot }],
    [
      "the snapshots of a VM that was emptied",
      { started: true },
      {},
      /cannot delete its system disk/,
      { replies: hasSnapshot, stored: emptied },
    ],
    ["the migration of a VM that is off", { nodeName: "b" }, {}, undefined, { stored: { started: false } }],
    [
      "a user's disks that follow ours",
      newDisk,
      { ...usersDisk(2), ...usersDisk(3) },
      /name; add { sizeGiB: 5, storage: lvm }, { .* at position 2 of this node's `dataDisksGiB` in `overrides`, or detach scsi2, scsi3 in/,
    ],
    ["a user's disks with a gap", newDisk, { ...usersDisk(2), ...usersDisk(4) }, onlyDetach],
    [
      "a user's disk while one of ours grows",
      { disks: [disk("scsi0", 40), disk("scsi1", 9)] },
      usersDisk(4),
      /name; run `qm disk resize 7 scsi1 9G` on a /,
    ],
  ];
  for (const [situation, change, config, reason, { replies = {}, stored = {}, ...more } = {}] of rows) {
    it(`${reason ? "include" : "do not include"} ${situation}`, async () => {
      const network = [{ iface: "vmbr0", mtu: 1500 }];
      const before = { ...withData, ...stored };
      const update = { old: before, next: { ...before, ...change }, record: { disks: ownDisks }, ...more };
      assert.match(
        await find({}, { scsi0, scsi1, ...config }, { snapshot: [], network, ...replies }, update),
        reason ?? /^$/,
      );
    });
  }

  it("are no backup that ends", async () => {
    const replies = [{ lock: "backup" }, { lock: "backup" }, {}];
    await requireUnlocked({ call: async () => replies.shift() } as ProxmoxApi, { vmId: 7, host: "a" }, "refused");
    assert.deepEqual(replies, []);
  });

  it("are waited for when a request fails during a backup", async () => {
    const replies = [{ lock: "backup" }, undefined, { lock: "backup" }, {}];
    const call = async () => replies.shift() ?? Promise.reject(new Error("500 got timeout"));
    await requireUnlocked({ call } as ProxmoxApi, { vmId: 7, host: "a" }, "refused");
    assert.deepEqual(replies, []);
  });

  it("include a VM that can be protected against its deletion, unless it is deleted already", async () => {
    const check = (error: Error) =>
      requireDeletable({ call: () => Promise.reject(error) }, { vmId: 7, host: "a" }, "refused");
    await assert.rejects(check(new RequestError("500 got timeout", { status: 500 })), {
      message: "refused, because its VM cannot be read: 500 got timeout",
    });
    await check(new RequestError("500 Configuration file 'qemu-server/7.conf' does not exist", { status: 500 }));
    await check(new RequestError("403 Permission check failed", { status: 403 }));
  });

  it("are named from the error of a block storage", () => {
    const error = `lvcreate 'pve/vm-7-cloudinit' error: Logical Volume "vm-7-cloudinit" already exists in volume group "pve"`;
    assert.equal(blockingVolume(7, "lvm", error), "lvm:vm-7-cloudinit");
    assert.equal(blockingVolume(7, "lvm", "VM 7 already exists"), undefined);
  });
});
