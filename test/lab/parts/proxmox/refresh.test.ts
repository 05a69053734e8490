import assert from "node:assert/strict";
import type { Properties } from "../../../../src/lab/protocol/properties.ts";
import { ignoreSpeed, newDataCenter, talosIso, tokens, vmArgs } from "./data-center.ts";

const rule = { type: "in", action: "ACCEPT", proto: "tcp", dport: "50000" };
const onVm = { nodeName: "pve01", vmId: 102_011 };

/** One resource of each type, in a valid order for their creation. */
const everything: [string, Properties][] = [
  [tokens.download, talosIso],
  [tokens.controller, { sdnControllerEvpnId: "evpnctl", asn: 65_000, peers: ["10.0.0.1"] }],
  [tokens.zone, { resourceId: "evpnz1", controller: "evpnctl", vrfVxlan: 4096, exitNodes: ["pve01"] }],
  [tokens.vnet, { resourceId: "vnet102", zone: "evpnz1", tag: 10_102 }],
  [tokens.subnet, { vnet: "vnet102", cidr: "fd00:102::/64", gateway: "fd00:102::fffe" }],
  [tokens.applier, { onDestroy: false }],
  [tokens.pci, { name: "gpu", maps: [{ id: "8086:46a6", node: "pve01", path: "0000:00:02.0" }] }],
  [tokens.usb, { name: "zigbee", maps: [{ id: "10c4:ea60", node: "pve01", path: "1-2" }] }],
  [tokens.clusterFirewall, { enabled: true, inputPolicy: "ACCEPT" }],
  [tokens.ipset, { name: "management", cidrs: [{ name: "10.0.0.0/8" }] }],
  [tokens.group, { name: "nodes", comment: "all nodes", rules: [rule, { ...rule, source: "+management" }] }],
  [
    tokens.vm,
    vmArgs(102_011, {
      networkDevices: [{ bridge: "vnet102" }],
      hostpcis: [{ device: "hostpci0", mapping: "gpu" }],
      usbs: [{ mapping: "zigbee" }],
    }),
  ],
  [tokens.options, { ...onVm, enabled: true, inputPolicy: "DROP" }],
  [tokens.rules, { ...onVm, rules: [{ securityGroup: "nodes" }] }],
];

describe("refresh in the lab", () => {
  it("reads only four USB devices", async () => {
    const dataCenter = newDataCenter();
    await dataCenter.create(tokens.download, talosIso);
    const { id, inputs } = await dataCenter.create(tokens.vm, vmArgs(102_011));
    const names = ["a", "b", "c", "d", "e"];
    dataCenter.dataCenter.state.vms[102_011].config.usbs = names.map((mapping) => ({ mapping }));
    assert.equal((await dataCenter.read(tokens.vm, id, inputs))?.outputs.usbs.length, 4);
  });

  it("finds everything as it was created, and everything can be deleted", async () => {
    const dataCenter = newDataCenter();
    const made = [];
    for (const [token, args] of everything) made.push({ token, args, state: await dataCenter.create(token, args) });
    for (const { token, args, state } of made) {
      const read = await dataCenter.read(token, state.id, state.inputs);
      assert.ok(read, `${token} is not found again`);
      assert.equal(read.id, state.id, token);
      const refreshed = { id: read.id, inputs: read.inputs ?? state.inputs, outputs: read.outputs };
      assert.deepEqual(
        await dataCenter.diff(token, refreshed, args, ignoreSpeed),
        { changed: [], replaces: [] },
        token,
      );
      if (token !== tokens.zone) assert.deepEqual(read.outputs, state.outputs, token);
    }
    for (const { token, state } of made.reverse()) await dataCenter.remove(token, state);
    const { vms, files, sdn, firewall, securityGroups, pciMappings } = dataCenter.dataCenter.state;
    const { rules, ipsets } = firewall.cluster ?? {};
    assert.deepEqual(
      { vms, files, wanted: sdn.wanted, rules, ipsets, securityGroups, pciMappings },
      {
        vms: {},
        files: {},
        wanted: {},
        rules: [],
        ipsets: {},
        securityGroups: {},
        pciMappings: {},
      },
    );
  });

  it("detects resources that were deleted outside of Pulumi", async () => {
    for (const [token, args] of everything.filter(
      ([token]) => ![tokens.applier, tokens.clusterFirewall, tokens.options, tokens.rules].includes(token),
    )) {
      const dataCenter = newDataCenter();
      for (const [earlier, inputs] of everything) {
        if (earlier === token) break;
        await dataCenter.create(earlier, inputs);
      }
      const state = await dataCenter.create(token, args);
      await dataCenter.remove(token, state);
      assert.equal(await dataCenter.read(token, state.id, state.inputs), undefined, token);
    }
  });
});
