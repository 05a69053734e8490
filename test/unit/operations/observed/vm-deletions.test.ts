import assert from "node:assert/strict";
import { VmDeletions } from "../../../../src/operations/observed/vm-deletions.ts";
import { data, disk, mistaken, ours, record, scsi0, system, volume } from "../../../support/vm-disks.ts";

const unread = new Error("no route");
const safe = { nodeName: "a", deleteUnreferencedDisksOnDestroy: false };
const purging = { nodeName: "a" };

/** Returns the findings for the deletion of VM 100 on the host `a`. `tank` is shared, and the host `down` is offline. */
async function findings({
  config = {},
  volumes = {},
  guests = [],
  vm = record,
  cause = "removal",
  stored = safe,
  ownership = { kind: "own", guest: { host: "a", config: { scsi0, ...config } } },
  allowDataLoss = [],
  isRefreshed = false,
  diskEncryption = "none",
}) {
  async function call(_: string, path: string) {
    if (path === "/nodes")
      return ["a", "b", "down"].map((node) => ({ node, status: node === "down" ? "offline" : "online" }));
    if (path.startsWith("/cluster/resources"))
      return guests.map(({ vmId = 200, host = "a", type = "qemu" }) => ({ type, vmid: vmId, node: host }));
    if (path.includes("/storage?"))
      return [{ storage: "lvm", active: 1 }, { storage: "tank", shared: 1, active: 1 }, { storage: "off" }];
    const [, storage] = /storage\/(\w+)\/content/.exec(path) ?? [];
    if (storage && (volumes instanceof Error || storage === "off")) throw unread;
    if (storage)
      return Object.entries(volumes).flatMap(([volid, sizeGiB]) =>
        volid.startsWith(storage) ? { volid, size: sizeGiB * 1024 ** 3 } : [],
      );
    const { config: replies } = guests.find(({ vmId = 200 }) => path.includes(`/${vmId}/`));
    const reply = Array.isArray(replies) ? replies.shift() : replies;
    if (reply instanceof Error) throw reply;
    return reply;
  }
  const vms = { wk: vm, other: { vmId: 101 } };
  const deployed = { nodes: new Map([["wk", { disks: [system, data] }]]), vmRecords: { vms } };
  const owned = { claim: { name: "wk", vmId: 100, host: "a" }, ownership };
  return new VmDeletions({ call }, allowDataLoss, diskEncryption).findings(owned, {
    cause,
    deployed,
    stored,
    isRefreshed,
  });
}

const wordsFor = async (situation: object) =>
  (await findings(situation))
    .map(({ kind }) => ({ refusal: "refused", warning: "warned", unknown: "unknown" })[kind])
    .join();

describe("the hint to keep a disk of a deleted VM", () => {
  const uuid = "84c06299-1f0e-4d3b-9a57-2b6c7d8e9f01";
  const situations = {
    "attached by hand": { config: { scsi2: disk(5, 9) } },
    "detached by hand": { config: { unused0: volume(5) }, volumes: { [volume(5)]: 9 } },
    "the node's detached one": { config: { unused0: volume(1) }, volumes: { [volume(1)]: 100 }, cause: "deletion" },
    unreferenced: { volumes: { [volume(7)]: 9 }, stored: purging },
  };
  for (const [name, situation] of Object.entries(situations)) {
    it(`says what its key depends on if the cluster is encrypted, and the disk is ${name}`, async () => {
      const config = { ...situation.config, smbios1: `uuid=${uuid.toUpperCase()}` };
      const text = async (diskEncryption: string) =>
        (await findings({ ...situation, config, diskEncryption })).map((each) => each.text).join();
      assert.match(await text("nodeID"), new RegExp(`Reassign Owner.* note the UUID ${uuid}: .*cryptsetup open`));
      assert.match(await text("tpm"), /Reassign Owner.* only opens with the TPM of its VM.* first copy its data/);
      assert.match(await text("none"), /Reassign Owner(?!.*encrypted)/);
    });
  }
});

describe("a VM that Proxmox VE would not delete", () => {
  for (const cause of ["removal", "deletion"]) {
    it(`stops a ${cause} if it is protected or locked, but not for a backup or its hibernation`, async () => {
      const text = async (config: object) => (await findings({ config, cause })).map((each) => each.text).join();
      assert.match(await text({ protection: 1 }), /^cannot delete wk, because .* `.*qm set 100 --protection 0` on a/);
      assert.match(await text({ protection: 1, lock: "backup" }), /its VM is protected/);
      assert.match(await text({ lock: "snapshot" }), /its VM is locked \(snapshot\)/);
      for (const config of [{ protection: 0 }, { lock: "backup" }, { lock: "suspended" }])
        assert.equal(await text(config), "");
    });
  }
});

describe("a disk that would be deleted with its VM", () => {
  const moved = { scsi1: ours(0, 100, "tank"), unused0: volume(1) };
  const rows: [
    situation: string,
    config: object,
    onRemoval: string,
    onDestroy: string,
    sizeGiB?: number,
    vm?: object,
  ][] = [
    ["it is ours", { scsi1: ours(1, 100) }, "", ""],
    ["it is ours, renamed, moved and enlarged", { scsi1: ours(4, 150, "tank") }, "", ""],
    [
      "it is the system disk without options or a record, enlarged by hand",
      { scsi0: disk(0, 60) },
      "",
      "",
      0,
      { vmId: 100 },
    ],
    ["it has the name of ours on another interface", { scsi4: disk(1, 100) }, "refused", "refused"],
    ["it has the name of the system disk", { scsi0: ours(3, 40), scsi5: disk(0, 500) }, "refused", "refused"],
    ["it has the interface and the name of ours", { scsi1: disk(1, 500) }, "refused", "refused"],
    [
      "it has the interface of ours, which is detached",
      { scsi1: disk(4, 100), unused0: volume(1) },
      "refused,refused",
      "refused,warned",
      100,
    ],
    ["it belongs to another VM ID", { scsi2: disk(0, 9, "lvm", 1100), unused0: volume(1, "lvm", 1100) }, "", ""],
    ["it is a user's file in the VM's directory", { scsi2: "nfs:100/photos.qcow2,size=9G" }, "refused", "refused"],
    ["it is such a file, and detached", { unused0: "nfs:100/photos.qcow2" }, "refused", "refused"],
    ["it is a linked clone there", { scsi2: "nfs:9/base-9-disk-0.raw/100/a.qcow2,size=9G" }, "refused", "refused"],
    ["it is a file in another VM's directory", { scsi2: "nfs:200/vm-100-disk-5.raw,size=9G" }, "", ""],
    ["it is a path of the host", { scsi2: "/mnt/100/photos.raw,size=9G" }, "", ""],
    ["1.8 has recorded it because of its name", { scsi5: disk(5, 500) }, "refused", "refused", 0, mistaken],
    ["a user has attached it as the eleventh disk", { scsi10: disk(7, 9) }, "refused", "refused"],
    ["it is ours, and detached", { unused0: volume(1) }, "refused", "warned", 100],
    ["it is detached, and only has the name of ours", { unused0: volume(1) }, "refused", "refused", 500],
    ["it was added and detached by hand", { unused0: volume(7) }, "refused", "refused", 100],
    ["it is the source of a move", moved, "warned", "warned", 100],
    [
      "it is the source of a disk that has grown since",
      { ...moved, scsi1: ours(0, 300, "tank") },
      "warned",
      "warned",
      100,
    ],
    ["it has got the name of such a source", moved, "refused", "refused", 500],
    ["its size is unknown", moved, "refused", "refused"],
    ["it is the source of a moved EFI disk", { unused0: volume(7) }, "warned", "warned", 4 / 1024],
    [
      "1.8 has recorded it as spare",
      { unused0: volume(7) },
      "warned",
      "warned",
      40,
      { ...record, spareVolumes: [volume(7)] },
    ],
    [
      "1.8 has recorded a user's disk as spare",
      { unused0: volume(7) },
      "refused",
      "refused",
      500,
      { ...record, spareVolumes: [volume(7)] },
    ],
    [
      "it is not in the state, and the disks have no record",
      { scsi1: disk(1, 500) },
      "refused",
      "refused",
      0,
      { vmId: 100 },
    ],
  ];
  for (const [situation, config, onRemoval, onDestroy, sizeGiB, vm] of rows) {
    it(`is ${onRemoval || "allowed"} for a removal and ${onDestroy || "allowed"} for a destroy if ${situation}`, async () => {
      const volumes = sizeGiB ? { [config.unused0]: sizeGiB } : {};
      const words = ["removal", "deletion"].map((cause) => wordsFor({ config, volumes, vm, cause }));
      assert.deepEqual(await Promise.all(words), [onRemoval, onDestroy]);
    });
  }
});

describe("the deletion of a VM", () => {
  const stray = { volumes: { [volume(7)]: 9 } };
  const user = (more: object, name = volume(0)) => ({ guests: [{ config: { scsi10: `${name},size=9G` }, ...more }] });
  const shared = { config: { scsi1: ours(0, 100, "tank") } };
  const lost = { ownership: { kind: "lost" }, stored: purging };
  const lent = /^the deletion of wk would delete \S+, which the (VM|container) on host \w has as/;
  const silent = /^cannot check whether the VM on host \w+ uses a volume .* `allowDataLoss: \[wk\/volumes\]`$/;
  for (const [situation, problem, scene] of [
    ["it has migrated", /was moved to a; run `.*pulumi refresh/, { stored: { ...safe, nodeName: "b" } }],
    ["it has migrated, and the run refreshes", undefined, { stored: { ...safe, nodeName: "b" }, isRefreshed: true }],
    ["it keeps a volume that it does not refer to", undefined, stray],
    [
      "it would delete that volume",
      /lvm:vm-100-disk-7, which has its ID but is not among its disks/,
      { ...stray, stored: purging },
    ],
    ["it is lost, and would delete that volume", /lvm:vm-100-disk-7, which has its ID/, { ...stray, ...lost }],
    ["it is lost, and would delete its own disk", undefined, { volumes: { [volume(1)]: 100 }, ...lost }],
    ["another guest has its ID", undefined, { ...stray, ...lost, ownership: { kind: "lost", other: {} } }],
    [
      "it would delete the memory of a snapshot, and its old cloud-init drive",
      undefined,
      { stored: purging, volumes: { "lvm:vm-100-state-s": 8, "lvm:vm-100-cloudinit": 4 / 1024, [volume(0)]: 40 } },
    ],
    ["its storages cannot be read", /^cannot check which volumes .*: no route/, { stored: purging, volumes: unread }],
    ["another VM uses its disk", lent, user({})],
    ["a container uses its disk", lent, { guests: [{ type: "lxc", config: { rootfs: disk(0, 40) } }] }],
    ["another VM uses a volume that it keeps", undefined, user({}, volume(7))],
    ["another VM uses a volume that it would purge", lent, { ...user({}, volume(7)), ...stray, stored: purging }],
    ["a local storage of another host has the same name", undefined, user({ host: "b" })],
    ["a VM on another host uses its shared disk", lent, { ...user({ host: "b" }, volume(0, "tank")), ...shared }],
    ["only a description names its disk", undefined, { guests: [{ config: { description: volume(0) } }] }],
    ["one request for a VM that uses its disk fails", lent, user({ config: [unread, { scsi1: disk(0, 40) }] })],
    ["one request for an unrelated VM fails", undefined, user({ config: [unread, {}] })],
    [
      "two VMs each fail in another reading",
      undefined,
      { guests: [{ config: [unread, {}] }, { vmId: 201, config: [{}, unread] }] },
    ],
    ["a VM on its host cannot be read", silent, user({ config: unread })],
    ["the user accepts that", undefined, { ...user({ config: unread }), allowDataLoss: ["wk/volumes"] }],
    ["another host is down, and its disks are local", undefined, user({ host: "down" })],
    ["another host is down, and a disk is shared", silent, { ...user({ host: "down" }), ...shared }],
    ["that host only has another node", undefined, { ...user({ host: "down", vmId: 101 }), ...shared }],
  ]) {
    it(`is ${problem ? "refused" : "allowed"} if ${situation}`, async () => {
      const found = await findings(scene);
      assert.deepEqual(
        found.map(({ kind }) => kind),
        problem ? [found[0].text.startsWith("cannot check") ? "unknown" : "refusal"] : [],
      );
      if (problem) assert.match(found[0].text, problem);
    });
  }
});

describe("the guests that can use a VM's disk", () => {
  it("are unknown while the endpoint of its host is silent", async () => {
    const answering = (hosts: string[]) => ({
      hosts,
      call: async (_, path) => (path === "/nodes" ? hosts.map((node) => ({ node })) : []),
    });
    const api = { ...answering([]), groups: [{ hosts: ["a"], call: () => Promise.reject(unread) }, answering(["b"])] };
    const owned = { claim: { name: "wk", vmId: 100 }, ownership: { kind: "own", guest: { host: "a", config: {} } } };
    const found = await new VmDeletions(api, []).findings(owned, { cause: "removal", deployed: { nodes: new Map() } });
    assert.deepEqual(
      found.map(({ kind }) => kind),
      ["unknown"],
    );
    assert.match(found[0].text, /no route/);
  });
});
