import assert from "node:assert/strict";
import { DataCenter } from "../../../../src/lab/proxmox/datacenter.ts";
import { openProxmox } from "../../../../src/lab/proxmox/open.ts";
import { newDataCenter, partialState, talosIso, tokens, vmArgs } from "./data-center.ts";

const apid = { type: "in", action: "ACCEPT", proto: "tcp", dport: "50000", source: "10.0.0.0/8" };

describe("firewall of the lab", () => {
  it("keeps a security group with its rules", async () => {
    const dataCenter = newDataCenter();
    const state = await dataCenter.create(tokens.group, { name: "luna-nodes", rules: [apid] });
    assert.equal(state.id, "luna-nodes");
    assert.deepEqual(state.outputs.rules, [{ enabled: true, ...apid, pos: 0 }]);
    const rules = [apid, { ...apid, dport: "6443" }];
    const updated = await dataCenter.update(tokens.group, state, { name: "luna-nodes", rules });
    assert.equal(dataCenter.dataCenter.state.securityGroups["luna-nodes"]?.rules.length, 2);
    await dataCenter.remove(tokens.group, updated);
    assert.deepEqual(dataCenter.dataCenter.state.securityGroups, {});
  });

  it("leaves a partially created group under a temporary ID, and the next update fails", async () => {
    const dataCenter = newDataCenter();
    const args = { name: "luna-nodes", rules: [apid, { ...apid, source: "10.0.0.0/8,".repeat(50) }] };
    const { message, state } = await partialState(dataCenter.create(tokens.group, args));
    assert.match(message, /source: value may only be 512 characters long/);
    assert.match(state.id, /^rule-\d+$/);
    assert.equal(dataCenter.dataCenter.state.securityGroups["luna-nodes"]?.rules.length, 1);
    await assert.rejects(
      dataCenter.update(tokens.group, { ...state, inputs: args }, { name: "luna-nodes", rules: [apid] }),
      /no such security group 'rule-\d+'/,
    );
  });

  it("adopts an existing group without creating its rules, and the next run updates it", async () => {
    const dataCenter = newDataCenter();
    dataCenter.dataCenter.state.securityGroups["luna-nodes"] = { rules: [] };
    const args = { name: "luna-nodes", rules: [apid] };
    const state = await dataCenter.create(tokens.group, args);
    assert.deepEqual([state.id, state.outputs.rules], ["luna-nodes", []]);
    assert.deepEqual((await dataCenter.diff(tokens.group, state, args)).changed, ["rules"]);
    const updated = await dataCenter.update(tokens.group, state, args);
    assert.deepEqual((await dataCenter.diff(tokens.group, updated, args)).changed, []);
  });

  it("allows one owner for the rules of a target", async () => {
    const dataCenter = newDataCenter();
    await dataCenter.create(tokens.download, talosIso);
    await dataCenter.create(tokens.vm, vmArgs(102_011));
    await dataCenter.create(tokens.group, { name: "luna-nodes", rules: [apid] });
    const target = { nodeName: "pve01", vmId: 102_011 };
    const state = await dataCenter.create(tokens.rules, { ...target, rules: [{ securityGroup: "luna-nodes" }] });
    await assert.rejects(
      dataCenter.create(tokens.rules, { ...target, rules: [apid] }),
      /Existing rules detected. Aborting.../,
    );
    const found = await dataCenter.read(tokens.rules, "vm/pve01/102011");
    assert.equal(found?.id, state.id);
    assert.deepEqual(found?.inputs, { ...target, rules: [{ securityGroup: "luna-nodes" }] });
    await dataCenter.remove(tokens.rules, state);
    // Proxmox VE accepts a rule for a group that does not exist.
    await dataCenter.create(tokens.rules, { ...target, rules: [{ securityGroup: "other" }] });
  });

  it("identifies sets by name", async () => {
    const dataCenter = newDataCenter();
    const set = await dataCenter.create(tokens.ipset, { name: "management", cidrs: [{ name: "10.0.0.0/8" }] });
    assert.equal(set.id, "management");
    const adopted = await dataCenter.create(tokens.ipset, { name: "management", cidrs: [{ name: "10.0.0.1/32" }] });
    assert.deepEqual(adopted.outputs.cidrs, [{ name: "10.0.0.0/8" }]);
  });

  it("of a VM is deleted with it", async () => {
    const dataCenter = newDataCenter();
    await dataCenter.create(tokens.download, talosIso);
    const vm = await dataCenter.create(tokens.vm, vmArgs(102_011));
    const options = await dataCenter.create(tokens.options, { nodeName: "pve01", vmId: 102_011, enabled: true });
    await dataCenter.remove(tokens.vm, vm);
    assert.deepEqual(dataCenter.dataCenter.state.firewall, {});
    await dataCenter.remove(tokens.options, options);
    await assert.rejects(
      dataCenter.create(tokens.options, { nodeName: "pve01", vmId: 102_011 }),
      /Configuration file 'qemu-server\/102011.conf' does not exist/,
    );
  });

  // Provider v0.112.0: `firewallDelete` and `optionsDelete` send no request.
  it("keeps its options when they are deleted", async () => {
    const dataCenter = newDataCenter();
    const state = await dataCenter.create(tokens.clusterFirewall, { enabled: true, inputPolicy: "ACCEPT" });
    assert.equal(dataCenter.dataCenter.state.firewall.cluster?.options?.enabled, true);
    await dataCenter.remove(tokens.clusterFirewall, state);
    assert.equal(dataCenter.dataCenter.state.firewall.cluster?.options?.enabled, true);
  });

  it("rejects unknown values", () => {
    const { failures } = newDataCenter().check(tokens.group, { name: "nodes", rules: [{ ...apid, action: "ALLOW" }] });
    assert.deepEqual(failures, ["rules[0].action: is not valid (expected ACCEPT, DROP or REJECT)"]);
  });
});

describe("cluster-wide objects of the lab", () => {
  it("include PCI mappings to existing hosts", async () => {
    await assert.rejects(
      newDataCenter().create(tokens.pci, {
        name: "gpu",
        maps: [{ id: "8086:46a6", node: "pve09", path: "0000:00:02.0" }],
      }),
      /hostname lookup 'pve09' failed/,
    );
  });

  it("include VMs and containers, with one request per host", async () => {
    const dataCenter = newDataCenter();
    await dataCenter.create(tokens.download, talosIso);
    await dataCenter.create(tokens.vm, vmArgs(102_012, { nodeName: "pve02" }));
    await dataCenter.create(tokens.vm, vmArgs(102_011));
    dataCenter.dataCenter.state.containers = { 102030: { host: "pve01", name: "dns" } };
    const list = async (name: string, args: Record<string, unknown> = {}) => {
      const answer = await dataCenter.provider.functions[`proxmoxve:index/${name}:${name}`]?.(args);
      assert.ok(answer);
      if ("failures" in answer) return answer.failures;
      const guests = (answer.result.vms ?? answer.result.containers) as { vmId: number; nodeName: string }[];
      return guests.map(({ vmId, nodeName }) => `${vmId} ${nodeName}`);
    };
    const before = dataCenter.calls();
    assert.deepEqual(await list("getVmsLegacy"), ["102011 pve01", "102012 pve02"]);
    assert.equal((dataCenter.calls()["GET /nodes/{node}/qemu"] ?? 0) - (before["GET /nodes/{node}/qemu"] ?? 0), 2);
    assert.deepEqual(await list("getContainersLegacy"), ["102030 pve01"]);
    assert.deepEqual(await list("getVmsLegacy", { node: "pve01" }), [
      { property: "node", reason: 'unknown key (did you mean "nodeName"?)' },
    ]);
    await assert.rejects(dataCenter.create(tokens.vm, vmArgs(102_030)), /CT 102030 already exists on node 'pve01'/);
  });

  it("stay on their hosts when these are removed from the stack file", () => {
    const { world } = newDataCenter();
    const site = { hosts: {}, storages: {}, bridges: [], metal: [], repositories: [], releases: [], routers: {} };
    const power = { powerOn() {}, powerOff() {}, disconnect() {}, destroyed() {} };
    const dataCenter = new DataCenter(world);
    openProxmox(dataCenter, site, power);
    assert.deepEqual(Object.keys(dataCenter.state.hosts), ["pve01", "pve02"]);
  });

  it("require the lab's token if one is set", async () => {
    const { provider, apiToken } = newDataCenter();
    await provider.configure?.({ apiToken }, { urn: "" });
    await assert.rejects(
      Promise.resolve(provider.configure?.({ apiToken: "root@pam!x=1" }, { urn: "" })),
      /invalid token value/,
    );
    assert.deepEqual(provider.checkConfig?.({ endpoint: "http://pve01:8006" }), [
      { property: "endpoint", reason: 'must be an https URL without path, got "http://pve01:8006"' },
    ]);
  });
});

describe("tasks of the lab", () => {
  it("can lose their response with a fault: the object exists, but the caller does not know it", async () => {
    const dataCenter = newDataCenter([{ kind: "lost", provider: "proxmox", operation: "POST /nodes/{node}/qemu" }]);
    await dataCenter.create(tokens.download, talosIso);
    await assert.rejects(dataCenter.create(tokens.vm, vmArgs(102_011)), /injected fault/);
    assert.ok(dataCenter.dataCenter.state.vms[102_011]);
  });
});
