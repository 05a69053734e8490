import assert from "node:assert/strict";
import { expectedVm, identifyVms, ownVm } from "../../../../src/proxmox/vms/identify-vms.ts";
import { ownershipOf } from "../../../../src/proxmox/vms/vm-ownership.ts";

describe("the search for a stack's VMs", () => {
  const uuid = "7d3a01ca-1d21-4a74-b2c4-6acf5985d315";
  const ours = { name: "wk", smbios1: `uuid=${uuid.toUpperCase()}` };
  const nas = { name: "nas", smbios1: "uuid=84c06299-4ce0-4c98-ac3f-5612a0ec54c3" };
  const claim = { name: "wk", vmId: 100, host: "a", record: { vmId: 100, host: "a", uuid } };
  const others = { 200: nas, 201: {}, 202: { name: "wk-notes" }, 300: { name: "wk", isContainer: true } };

  /** Returns what is found, and the IDs of the guests that were read. */
  async function search(
    claims: object[],
    configs: object,
    { usedIds = [] as number[], hosts = [], groups = 1, rejection = "" } = {},
  ) {
    const read: number[] = [];
    const call = async (_: string, path: string) => {
      const id = Number(/\d+/.exec(path)?.[0]);
      if (path.includes("nextid") && rejection) throw new Error(rejection);
      if (path.includes("nextid")) return usedIds.includes(id) ? assert.fail(`VM ${id} already exists`) : id;
      read.push(id);
      return configs[id].isBusy ? assert.fail("busy") : configs[id];
    };
    const guests = Object.entries(configs).map(([id, { name, isContainer }]) => ({
      ...{ vmId: Number(id), host: "a", name, isVm: !isContainer },
    }));
    const api = { call, ...(groups > 1 && { groups: Array(groups) }) };
    const seen = await identifyVms(api as never, claims as never, { hosts, guests } as never);
    return { seen, read: read.sort(), kind: ownershipOf(claims[0] as never, seen).kind };
  }

  const all = [200, 201, 202];
  const rows: [situation: string, claims: object[], guests: object, kind: string, read: number[]][] = [
    ["it is at its ID", [claim], { 100: ours }, "own", [100]],
    [
      "it has a clone, and a backup at the planned ID",
      [{ ...claim, plannedId: 201 }],
      { 100: ours, 777: { name: "Copy-of-VM-wk" } },
      "own",
      [100, 201, 777],
    ],
    ["it cannot be read", [{ ...claim, reportedUuid: uuid }], { 100: { isBusy: true } }, "unknown", [100]],
    ["it was restored with another name and ID", [claim], { 777: { ...ours, name: "old" } }, "restored", [...all, 777]],
    ["another node's VM is missing", [claim, { name: "cp", vmId: 101 }], { 100: ours }, "own", [100, ...all]],
    ["another node is new", [claim, { name: "nas", vmId: 101, isNew: true }], { 100: ours }, "own", [100]],
    ["the node confirms it", [{ ...claim, reportedUuid: uuid }], { 100: ours }, "own", [100]],
    ["the node runs in another VM", [{ ...claim, reportedUuid: "84c06299" }], { 100: ours }, "own", [100, ...all]],
  ];
  for (const [situation, claims, guests, kind, read] of rows) {
    it(`reads ${read.join(", ")} if ${situation}`, async () => {
      const found = await search(claims, { ...others, ...guests });
      assert.deepEqual([found.kind, found.read], [kind, read]);
    });
  }

  const hosts = [{ name: "a" }, { name: "b" }];
  for (const [situation, options, expected] of [
    ["its ID is free", {}, "lost"],
    ["Proxmox VE never reuses an ID", { rejection: "400 vmid: guest ID 100 was used before" }, "lost"],
    [
      "its ID is out of range",
      { rejection: "guest ID 100 is below the lower boundary 500 of the next-id range" },
      "lost",
    ],
    ["Proxmox VE 9.3 hides the guest", { rejection: "400 vmid: guest ID 100 is already in use" }, "unknown"],
    ["its ID is rejected for another reason", { rejection: "400 Parameter verification failed." }, "unknown"],
    ["the token cannot see the guest with its ID", { usedIds: [100] }, "unknown"],
    ["that guest is on one of two standalone hosts", { usedIds: [100], hosts, groups: 2 }, "unknown"],
    [
      "its standalone host was removed, and another has the ID",
      { usedIds: [100], hosts: [hosts[1]], groups: 2 },
      "lost",
    ],
  ] as const) {
    it(`takes a VM that is not listed as ${expected} if ${situation}`, async () =>
      assert.equal((await search([claim], others, options as never)).kind, expected));
  }

  it("returns a VM for a change only if it is proven, and also one that cannot be read to locate it", async () => {
    const idsWith = async (guests: object, wanted: object | undefined) => {
      const { seen } = await search([claim], guests);
      return [ownVm(seen, wanted as never)?.vmId, expectedVm(seen, wanted as never)?.vmId];
    };
    assert.deepEqual(await idsWith({ 100: ours }, claim), [100, 100]);
    assert.deepEqual(await idsWith({ 100: { isBusy: true } }, claim), [undefined, 100]);
    assert.deepEqual(await idsWith({ 777: ours }, claim), [undefined, undefined]);
    assert.deepEqual(await idsWith({ 100: ours }, undefined), [undefined, undefined]);
  });
});
