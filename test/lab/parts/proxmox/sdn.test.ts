import assert from "node:assert/strict";
import { newDataCenter, partialState, type TestDataCenter, talosIso, tokens, vmArgs } from "./data-center.ts";

const controller = { sdnControllerEvpnId: "evpnctl", asn: 4_200_001_000, peers: ["10.0.0.1", "10.0.0.2"] };
const zone = { resourceId: "evpnz1", controller: "evpnctl", vrfVxlan: 4096, nodes: ["pve01", "pve02"] };
const vnet = { resourceId: "vnet102", zone: "evpnz1", tag: 10_102 };
const subnet = { vnet: "vnet102", cidr: "10.102.0.0/24", gateway: "10.102.0.254" };

async function network(dataCenter: TestDataCenter) {
  return {
    controller: await dataCenter.create(tokens.controller, controller),
    zone: await dataCenter.create(tokens.zone, zone),
    vnet: await dataCenter.create(tokens.vnet, vnet),
    subnet: await dataCenter.create(tokens.subnet, subnet),
  };
}

describe("software-defined network of the lab", () => {
  it("is pending until it is applied, and then usable for VMs", async () => {
    const dataCenter = newDataCenter();
    await dataCenter.create(tokens.download, talosIso);
    const made = await network(dataCenter);
    assert.equal(made.subnet.id, "evpnz1-10.102.0.0-24");
    const bridged = { networkDevices: [{ bridge: "vnet102", macAddress: "bc:24:11:00:00:11" }] };
    const failed = await partialState(dataCenter.create(tokens.vm, vmArgs(102_011, bridged)));
    assert.match(failed.message, /bridge 'vnet102' does not exist/);
    await dataCenter.create(tokens.applier, {});
    await dataCenter.vms.start(102_011);
    assert.deepEqual(dataCenter.power, ["on vm/102011"]);
  });

  // Provider v0.112.0: the computed ID of a subnet requires a replacement whenever it is unknown, as in every update.
  it("replaces a subnet for every change, and rejects the new one while the old one exists", async () => {
    const dataCenter = newDataCenter();
    const made = await network(dataCenter);
    const changed = { ...subnet, snat: true };
    assert.deepEqual((await dataCenter.diff(tokens.subnet, made.subnet, changed)).replaces, ["snat"]);
    await assert.rejects(dataCenter.create(tokens.subnet, changed), /'evpnz1-10\.102\.0\.0-24' already defined/);
  });

  it("only exists on the hosts of its zone", async () => {
    const dataCenter = newDataCenter();
    await dataCenter.create(tokens.download, talosIso);
    await dataCenter.create(tokens.controller, controller);
    await dataCenter.create(tokens.zone, { ...zone, nodes: ["pve02"] });
    await dataCenter.create(tokens.vnet, vnet);
    await dataCenter.create(tokens.applier, {});
    const args = vmArgs(102_011, { networkDevices: [{ bridge: "vnet102" }] });
    await assert.rejects(dataCenter.create(tokens.vm, args), /bridge 'vnet102' does not exist/);
    await dataCenter.create(tokens.vm, { ...args, vmId: 102_012, nodeName: "pve02" });
  });

  it("applies the changes of all users", async () => {
    const dataCenter = newDataCenter();
    await network(dataCenter);
    await dataCenter.create(tokens.applier, {});
    assert.deepEqual(dataCenter.dataCenter.state.sdn.applied, dataCenter.dataCenter.state.sdn.wanted);
    assert.equal(dataCenter.calls()["PUT /cluster/sdn"], 1);
  });

  it("is applied when an applier is deleted, if configured", async () => {
    const dataCenter = newDataCenter();
    const made = await network(dataCenter);
    const applier = await dataCenter.create(tokens.applier, { onDestroy: false });
    const finalizer = await dataCenter.create(tokens.applier, { onCreate: false });
    await dataCenter.remove(tokens.applier, applier);
    assert.equal(dataCenter.calls()["PUT /cluster/sdn"], 1);
    await dataCenter.remove(tokens.subnet, made.subnet);
    await dataCenter.remove(tokens.vnet, made.vnet);
    await dataCenter.remove(tokens.zone, made.zone);
    await dataCenter.remove(tokens.controller, made.controller);
    await dataCenter.remove(tokens.applier, finalizer);
    assert.deepEqual(dataCenter.dataCenter.state.sdn, { wanted: {}, applied: {}, skipped: {} });
  });

  it("must be deleted in the reverse order", async () => {
    const dataCenter = newDataCenter();
    const made = await network(dataCenter);
    await assert.rejects(dataCenter.remove(tokens.vnet, made.vnet), /Can't delete vnet if subnets exists/);
    await assert.rejects(dataCenter.remove(tokens.zone, made.zone), /zone evpnz1 is used by vnet vnet102/);
    await assert.rejects(
      dataCenter.remove(tokens.controller, made.controller),
      /controller evpnctl is used by zone evpnz1/,
    );
  });

  const refused: [string, string, Record<string, unknown>, string[]][] = [
    [
      "IDs with more than eight characters",
      tokens.vnet,
      { ...vnet, resourceId: "vnet10001" },
      ["resourceId: is not valid (expected 2 to 8 letters and digits, starting with a letter)"],
    ],
    [
      "IDs with a dash",
      tokens.zone,
      { ...zone, resourceId: "evpn-1" },
      ["resourceId: is not valid (expected 2 to 8 letters and digits, starting with a letter)"],
    ],
    [
      "a gateway outside the range",
      tokens.subnet,
      { ...subnet, gateway: "fe80::1" },
      ["gateway: gateway fe80::1 is not within the subnet 10.102.0.0/24"],
    ],
    ["an empty list of nodes", tokens.zone, { ...zone, nodes: [] }, ["nodes: must name nodes or be left out"]],
    [
      "a controller without peers",
      tokens.controller,
      { sdnControllerEvpnId: "evpnctl", asn: 65_000 },
      ["peers: one of peers and fabric must be set"],
    ],
  ];
  for (const [what, token, inputs, failures] of refused) {
    it(`is rejected with ${what}`, () => assert.deepEqual(newDataCenter().check(token, inputs).failures, failures));
  }

  const clashes: [string, string, Record<string, unknown>, RegExp][] = [
    ["an ID that is used", tokens.vnet, vnet, /sdn vnet object ID 'vnet102' already defined/],
    [
      "a tag that is used",
      tokens.vnet,
      { ...vnet, resourceId: "vnet103" },
      /vxlan tag 10102 already exist in vnet vnet102/,
    ],
    [
      "a second EVPN controller",
      tokens.controller,
      { sdnControllerEvpnId: "other", asn: 65_000, peers: ["10.255.0.1"] },
      /only 1 global evpn controller can be defined/,
    ],
    [
      "a zone that is missing",
      tokens.vnet,
      { ...vnet, resourceId: "vnet103", zone: "other", tag: 7 },
      /zone other does not exist/,
    ],
    [
      "a controller that is missing",
      tokens.zone,
      { ...zone, resourceId: "z2", controller: "none", vrfVxlan: 5 },
      /controller none does not exist/,
    ],
    [
      "a host that is missing",
      tokens.zone,
      { ...zone, resourceId: "z2", nodes: ["pve09"], vrfVxlan: 5 },
      /hostname lookup 'pve09' failed/,
    ],
  ];
  for (const [what, token, inputs, message] of clashes) {
    it(`is rejected by Proxmox with ${what}`, async () => {
      const dataCenter = newDataCenter();
      await network(dataCenter);
      await assert.rejects(dataCenter.create(token, inputs), message);
    });
  }
});
