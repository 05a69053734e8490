import assert from "node:assert/strict";
import {
  copiesOf,
  describeGuest,
  identityIn,
  ownershipOf,
  placeholderDescription,
} from "../../../../src/proxmox/vms/vm-ownership.ts";

const uuid = "7d3a01ca-1d21-4a74-b2c4-6acf5985d315";
const otherUuid = "84c06299-4ce0-4c98-ac3f-5612a0ec54c3";
const ipconfig0 = "gw=10.50.0.254,ip=10.50.0.21/24";
const ours = {
  ...{ name: "xwk01", tags: "talos;worker;x", description: "worker of pool wk of cluster x", ipconfig0, template: 0 },
  ...{
    smbios1: `uuid=${uuid}`,
    meta: "creation-qemu=10.0.13,ctime=1000",
    net0: "virtio=BC:24:11:05:00:21,bridge=vmbr0",
  },
};
const newIdentity = { smbios1: `uuid=${otherUuid}`, net0: "virtio=BC:24:11:AA:BB:CC,bridge=vmbr0" };
const unique = { ...ours, ...newIdentity };
const clone = { ...unique, name: "Copy-of-VM-xwk01" };
const nas = { ...newIdentity, name: "nas", meta: "ctime=2000" };
/** A VM that another `up` has created for the same node. */
const recreated = { ...ours, smbios1: `uuid=${otherUuid}`, meta: "ctime=2000" };
const sibling = { ...unique, name: "xwk02", ipconfig0: ipconfig0.replace(".21/", ".22/") };

const record = { vmId: 100, host: "a", uuid, macAddress: "bc:24:11:05:00:21", ctime: 1000, ipConfig: ipconfig0 };
const unrecorded = { name: "xwk01", vmId: 100, host: "a", address: "10.50.0.21", macAddresses: [record.macAddress] };
const recorded = { ...unrecorded, record };

/** @param guests by ID: a configuration, "container", or "unreadable" */
function inventory(guests: object, hiddenIds = new Map()) {
  const listed = Object.entries(guests).map(([id, config]) => ({
    ...{ vmId: Number(id), host: "a", isVm: config !== "container", tags: [], status: "running" },
    ...(typeof config === "string" ? { problem: config, name: "xwk01" } : { config }),
  }));
  return { hosts: [], guests: listed, hiddenIds };
}

/** Returns the kind, the ID of the guest that it names, and that of the other guest. */
function verdict(claim: object, guests: object, hiddenIds?: Map<number, string>): string {
  const { kind, guest, other } = ownershipOf(claim, inventory(guests, hiddenIds));
  return [kind, guest?.vmId, other && `not ${other.vmId}`].filter(Boolean).join(" ");
}

function table(rows: [situation: string, claim: object, guests: object, expected: string][]): void {
  for (const [situation, claim, guests, expected] of rows)
    it(`is "${expected}" if ${situation}`, () => assert.equal(verdict(claim, guests), expected));
}

describe("the verdict on a node's VM with a record", () => {
  table([
    ["nothing has changed", recorded, { 100: ours }, "own 100"],
    ["it has another name, MAC address and tags", recorded, { 100: { ...nas, smbios1: ours.smbios1 } }, "own 100"],
    ["its UUID is in upper case", recorded, { 100: { smbios1: `serial=eA==,uuid=${uuid.toUpperCase()}` } }, "own 100"],
    ["a backup of it runs too", recorded, { 100: ours, 777: ours }, "own 100"],
    ["it was deleted", recorded, { 101: sibling, 102: nas }, "lost"],
    ["another VM has its ID", recorded, { 100: nas }, "lost not 100"],
    ["a container has its ID", recorded, { 100: "container" }, "lost not 100"],
    ["that VM has its name and tags", recorded, { 100: { ...nas, name: "xwk01", tags: ours.tags } }, "lost not 100"],
    ["that VM has its MAC address", recorded, { 100: { ...nas, net0: ours.net0 } }, "lost not 100"],
    ["it was restored under another ID", recorded, { 777: ours }, "restored 777"],
    ["it was restored, and its ID is taken", recorded, { 100: nas, 777: ours }, "restored 777 not 100"],
    [
      "the stack file names one of two backups",
      { ...recorded, plannedId: 778 },
      { 777: ours, 778: ours },
      "restored 778",
    ],
    ['it was restored with "unique"', recorded, { 777: unique }, "copied 777"],
    ['it was restored in place with "unique"', recorded, { 100: unique }, "copied 100 not 100"],
    ["that copy answers as the node", { ...recorded, reportedUuid: otherUuid }, { 100: unique }, "copied 100 not 100"],
    ["only its clone is left", recorded, { 777: clone }, "copied 777"],
    ["only a template of it is left", recorded, { 777: { ...clone, template: 1 } }, "lost"],
    ["another site has a namesake", recorded, { 777: { ...unique, meta: "ctime=2000" } }, "lost"],
    ["another state has created it again", recorded, { 100: recreated }, "copied 100 not 100"],
    ["the node confirms that", { ...recorded, reportedUuid: otherUuid }, { 100: recreated }, "own 100"],
    [
      "a failed `up` has created it again",
      { ...recorded, record: { ...record, mayBeReplaced: true } },
      { 100: recreated },
      "own 100",
    ],
    [
      "a failed deletion has left its placeholder",
      recorded,
      { 100: { description: placeholderDescription("xwk01") } },
      "own 100",
    ],
    [
      "the placeholder is another node's",
      recorded,
      { 100: { description: placeholderDescription("xwk02") } },
      "lost not 100",
    ],
    [
      "a failed `up` can have created it again, but the VM only has its name",
      { ...recorded, record: { ...record, mayBeReplaced: true } },
      { 100: { ...nas, name: "xwk01" } },
      "lost not 100",
    ],
    [
      "the stack file names the first of two backups",
      { ...recorded, plannedId: 777 },
      { 777: ours, 778: ours },
      "restored 777",
    ],
    ["a copy with another UUID has its name and MAC address", recorded, { 777: recreated }, "copied 777"],
    [
      "the VM at its ID has the placeholder's description and a NIC",
      recorded,
      { 100: { ...nas, description: placeholderDescription("xwk01") } },
      "lost not 100",
    ],
    [
      "Proxmox VE has added a line break to the placeholder",
      recorded,
      { 100: { description: `${placeholderDescription("xwk01")}\n` } },
      "own 100",
    ],
    [
      "the VM at its ID is still locked, but has another configuration",
      recorded,
      { 100: { ...nas, lock: "create" } },
      "lost not 100",
    ],
    [
      "the stack file gives it the ID and the MAC address of another VM",
      { ...recorded, vmId: 200 },
      { 200: { ...nas, net0: ours.net0 } },
      "lost not 200",
    ],
    [
      "its clone has another cluster's description",
      { ...recorded, clusterNames: ["mars"] },
      { 777: clone },
      "copied 777",
    ],
    ["a container has its name", recorded, { 777: "container" }, "lost"],
    ["it is being restored in place", recorded, { 100: { lock: "create" } }, "unknown 100"],
    ["its host does not answer", recorded, { 100: "unreadable", 777: ours }, "unknown 100"],
    ["a VM with its name cannot be read", recorded, { 777: "unreadable" }, "unknown"],
  ]);

  it("is unknown if the token cannot see its ID", () => {
    assert.equal(verdict(recorded, {}, new Map([[100, "hidden"]])), "unknown");
  });

  it("is lost if only a VM with another name cannot be read", () => {
    assert.equal(verdict({ ...recorded, name: "xwk02" }, { 777: "unreadable" }), "lost");
  });

  it("is unknown if its endpoint is down", () => {
    const seen = { ...inventory({}), hosts: [{ name: "a", problem: "no route" }] };
    assert.deepEqual(ownershipOf(recorded, seen), { kind: "unknown", reason: "host a cannot be read: no route" });
  });

  it("finds the clone of an imported VM without a cloud-init drive by its name", () => {
    const imported = { ...recorded, record: { ...record, ipConfig: undefined } };
    const without = (config: object) => ({ ...config, ipconfig0: undefined });
    assert.equal(verdict(imported, { 776: without(sibling), 777: without(clone) }), "copied 777");
  });
});

describe("the verdict on a node's VM without a record", () => {
  table([
    ["it has the planned MAC address", unrecorded, { 100: { ...ours, name: "other" } }, "own 100"],
    ["another VM has its ID and the cluster's tags", unrecorded, { 100: { ...nas, tags: ours.tags } }, "lost not 100"],
    [
      "another site's cluster with the same ID has created a VM there",
      { ...unrecorded, clusterNames: ["x"] },
      { 100: { ...recreated, name: "marswk01", description: "worker of pool wk of cluster mars" } },
      "lost not 100",
    ],
    ["its description names this cluster", { ...unrecorded, clusterNames: ["x"] }, { 100: ours }, "own 100"],
    ["the VM at its ID only has its name", unrecorded, { 100: { ...nas, name: "xwk01" } }, "unproven 100"],
    ["the VM at its ID only has its description and address", unrecorded, { 100: clone }, "unproven 100"],
    ["the node reports that VM's UUID", { ...unrecorded, reportedUuid: otherUuid }, { 100: nas }, "own 100"],
    [
      "the node runs in another VM",
      { ...unrecorded, reportedUuid: otherUuid },
      { 100: ours, 777: clone },
      "unproven 100",
    ],
    ["the node reports a UUID that no VM has", { ...unrecorded, reportedUuid: otherUuid }, { 100: ours }, "own 100"],
    ["it was restored under another ID", unrecorded, { 777: ours }, "restored 777"],
    ["an unrelated VM elsewhere has its MAC address", unrecorded, { 777: { ...nas, net0: ours.net0 } }, "lost"],
    ['it was restored with "unique"', unrecorded, { 776: sibling, 777: unique }, "copied 777"],
    ["an interrupted `up` has left it", { ...unrecorded, isNew: true }, { 100: ours }, "own 100"],
    [
      "a new node gets the ID and the MAC address of another VM",
      { ...unrecorded, isNew: true },
      { 100: { ...nas, net0: ours.net0 } },
      "lost not 100",
    ],
    ["a namesake has a new node's ID", { ...unrecorded, isNew: true }, { 100: unique, 777: ours }, "lost not 100"],
  ]);
});

describe("the verdict on a template", () => {
  const template = {
    name: "talos-v1-14-1-abc",
    template: 1,
    tags: "orrery-template;v1.14.1-abc",
    smbios1: ours.smbios1,
  };
  const twin = { ...template, smbios1: newIdentity.smbios1 };
  const planned = {
    name: "x-template-v1.14.1-abc",
    vmId: 100,
    host: "a",
    template: "v1.14.1-abc",
    ownerTags: ["orrery-template"],
  };
  const known = { ...planned, record: { vmId: 100, host: "a", uuid } };
  table([
    ["it has the planned tags, and no record", planned, { 100: template }, "own 100"],
    [
      "it has a further tag, and no record",
      planned,
      { 100: { ...template, tags: `${template.tags};x` } },
      "unproven 100",
    ],
    ["it has other tags, and its UUID", known, { 100: { ...template, tags: "" } }, "own 100"],
    ["another VM has its ID", known, { 100: nas }, "lost not 100"],
    [
      "a machine that was cloned from it has its ID",
      known,
      { 100: { ...twin, template: 0, name: "demo" } },
      "lost not 100",
    ],
    [
      "another cluster's template has its ID",
      planned,
      { 100: { ...twin, tags: "orrery-template-7;v1.14.1-abc" } },
      "lost not 100",
    ],
    ["another template with its tags has its ID", known, { 100: twin }, "unproven 100"],
    ["a failed `up` has replaced it under a new ID", { ...known, vmId: 101 }, { 101: twin }, "own 101"],
    ["it was restored under another ID", known, { 777: template }, "restored 777"],
    ["that backup has lost its tags", known, { 777: { ...template, tags: "" } }, "lost"],
  ]);
});

describe("the copies of a node's VM", () => {
  it("are its clones and backups, and not the nodes that were created in the same second", () => {
    const seen = inventory({
      100: ours,
      101: sibling,
      102: nas,
      777: clone,
      778: { smbios1: ours.smbios1 },
      779: "container",
    });
    assert.deepEqual(
      copiesOf(recorded, seen.guests[0], seen).map(({ vmId }) => vmId),
      [777, 778],
    );
  });

  for (const [situation, states, plannedId, isRival] of [
    ["both run", ["running", "running"], 100, false],
    ["both are off", ["stopped", "stopped"], 100, false],
    ["only the copy runs", ["stopped", "running"], 100, true],
    ["the stack file names the copy", ["running", "stopped"], 777, true],
  ] as const) {
    it(`${isRival ? "compete" : "do not compete"} with it if ${situation}`, () => {
      const seen = inventory({ 100: ours, 777: ours });
      for (const [index, status] of states.entries()) seen.guests[index].status = status;
      assert.equal(ownershipOf({ ...recorded, plannedId }, seen).rival?.vmId, isRival ? 777 : undefined);
    });
  }
});

describe("a guest", () => {
  it("has no identity if its UUID consists of zeros, like that of other guests", () => {
    assert.equal(identityIn({ smbios1: `uuid=${uuid.replace(/\w/g, "0")}` }).uuid, undefined);
  });

  it("is described without a name if it has none", () => {
    assert.equal(describeGuest({ isVm: false, host: "a" }), "the container on host a");
  });
});
