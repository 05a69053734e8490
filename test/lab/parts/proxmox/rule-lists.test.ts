import assert from "node:assert/strict";
import type { ChangePlan } from "../../../../components/network/api-resources.ts";
import {
  planRemoval,
  planRules,
  type RuleList,
  updateProblem,
} from "../../../../components/network/rule-lists/changes.ts";
import { filterTemplate } from "../../../../src/features/downstream/infrastructure/template-firewall.ts";
import type { LoopbackServer } from "../../../../src/lab/loopback.ts";
import type { Properties } from "../../../../src/lab/protocol/properties.ts";
import { openRest } from "../../../../src/lab/proxmox/rest.ts";
import type { FaultRule } from "../../../../src/lab/world/faults.ts";
import { ProxmoxApi } from "../../../../src/proxmox/api.ts";
import { nodeRule } from "../../../../src/proxmox/firewall/vm-filter.ts";
import { newDataCenter, talosIso, tokens, vmArgs } from "./data-center.ts";

const rule = (comment: string, action = "ACCEPT") => ({ type: "in", action, comment });
const [office, vpn, ping] = ["office", "vpn", "ping"].map((comment) => rule(comment));
const [first, last] = ["first", "last"].map((comment) => rule(comment, "DROP"));
const comment = "nodes of cluster x";
const reference = { securityGroup: "cluster-50", comment: "what may reach the nodes" };
const scope = (...rules: Properties[]) => ({ rules, ipsets: {} });

async function carryOut(planning: Promise<ChangePlan>): Promise<string[]> {
  const { changes, warnings = [], refusal } = await planning;
  if (refusal) throw new Error(refusal);
  for (const change of changes) await change.apply();
  return warnings;
}

describe("Orrery's rules among those of an administrator", () => {
  const servers: LoopbackServer[] = [];
  afterEach(() => {
    for (const server of servers.splice(0)) server.close();
  });

  async function groupWith(rules: Properties[], faults: FaultRule[] = []) {
    const lab = newDataCenter(faults);
    const { state } = lab.dataCenter;
    state.securityGroups["cluster-50"] = { comment, rules: structuredClone(rules) };
    const server = await openRest(lab.dataCenter, lab.vms);
    servers.push(server);
    const env = { ORRERY_PROXMOX_MIRROR: server.url, PROXMOX_VE_API_TOKEN: lab.apiToken };
    const api = new ProxmoxApi({ insecure: false }, env);
    const record = { rules: [office, ping] };
    const list: RuleList = { api, owner: { group: "cluster-50" }, comment, planned: [vpn, ping], record, stored: [] };
    const comments = () =>
      state.securityGroups["cluster-50"]?.rules.map((each) => (each.enabled === false ? "disabled" : each.comment));
    return { lab, state, list, comments };
  }

  it("change between the administrator's, which keep their order", async () => {
    const { list, comments } = await groupWith([first, office, ping, last]);
    assert.deepEqual(
      (await planRules(list)).changes.map(({ text }) => text),
      [
        "+ rule of the security group cluster-50: IN ACCEPT (vpn)",
        "- rule of the security group cluster-50: IN ACCEPT (office)",
      ],
    );
    await carryOut(planRules(list));
    assert.deepEqual(comments(), ["first", "ping", "vpn", "last"]);
    assert.deepEqual((await planRules(list)).changes, []);
  });

  it("are not written to another group if theirs was deleted", async () => {
    const { list, state } = await groupWith([first]);
    state.securityGroups = { other: state.securityGroups["cluster-50"] };
    await assert.rejects(planRules(list), /the security group cluster-50 does not exist/);
    assert.equal(await updateProblem(list, []), undefined);
  });

  it("are all that a VM loses, because its list is not a group", async () => {
    const api = {
      call: async (_: string, path: string) => (path.endsWith("/rules") ? [{ ...office, enable: 1 }] : []),
    };
    const { changes, warnings } = await planRemoval(
      { api, owner: { host: "a", vmId: 7 }, planned: [office] },
      () => false,
    );
    assert.deepEqual([changes.map(({ text }) => text), warnings], [["- rule of VM 7: IN ACCEPT (office)"], undefined]);
  });

  it("are finished by the next run after an interruption", async () => {
    const fault: FaultRule = { operation: "PUT /cluster/firewall/groups/{group}/{pos}", kind: "error", times: 1 };
    const { list, comments } = await groupWith([first, office, ping], [fault]);
    await assert.rejects(carryOut(planRules(list)));
    assert.deepEqual(comments(), ["disabled", "first", "office", "ping"]);
    await carryOut(planRules(list));
    assert.deepEqual(comments(), ["first", "ping", "vpn"]);
  });

  it("are found again if the list shifts between the plan and the change", async () => {
    const { list, state, comments } = await groupWith([office, vpn, ping]);
    const plan = await planRules(list);
    state.securityGroups["cluster-50"]?.rules.unshift(first);
    await carryOut(Promise.resolve(plan));
    assert.deepEqual(comments(), ["first", "vpn", "ping"]);
  });

  it("are neither written into nor deleted with a group that has taken the name", async () => {
    const { list, state, comments } = await groupWith([]);
    state.securityGroups["cluster-50"] = { comment: "web", rules: [] };
    const refusal = `the security group cluster-50 already exists, and does not have the comment "${comment}"; rename it in Proxmox VE, then run \`npx orrery up <stack> --refresh\``;
    assert.deepEqual([(await planRules(list)).refusal, await updateProblem(list, [])], [refusal, refusal]);
    await carryOut(planRemoval(list, () => false));
    assert.deepEqual(comments(), []);
  });

  it("are not updated by the provider, unless its inputs have all others", async () => {
    const { list } = await groupWith([first, office]);
    assert.match(
      String(await updateProblem(list, [vpn])),
      /^updating the firewall of the security group cluster-50 would delete rules that Orrery did not add: IN DROP \(first\);/,
    );
    assert.equal(await updateProblem(list, [vpn, first]), undefined);
  });

  it("are deleted with their group if it has no others", async () => {
    const { list, comments } = await groupWith([office, ping]);
    for (const _ of ["first", "repeated"]) assert.deepEqual(await carryOut(planRemoval(list, () => false)), []);
    assert.equal(comments(), undefined);
  });

  it("leave a group that has others", async () => {
    const { list, comments } = await groupWith([first, office, ping]);
    assert.deepEqual(await carryOut(planRemoval(list, () => false)), [
      "the security group cluster-50 is not deleted, because it has rules that Orrery did not add: IN DROP (first); delete it in Datacenter > Firewall > Security Group when it is no longer needed",
    ]);
    assert.deepEqual(comments(), ["first"]);
  });

  const users = { "vm/300": 'container 300 "dns"', "host/pve01": "host pve01", cluster: "the data center" };
  for (const [where, user] of Object.entries(users)) {
    it(`stay in a group that ${user} uses`, async () => {
      const { list, state, comments } = await groupWith([office, ping]);
      state.containers = { 300: { host: "pve01", name: "dns" } };
      state.firewall[where] = scope(reference);
      assert.match(String(await carryOut(planRemoval(list, () => false))), new RegExp(`because ${user} can still use`));
      assert.deepEqual(comments(), ["office", "ping"]);
    });
  }

  it("stay if the rules of a guest cannot be read", async () => {
    const fault: FaultRule = { operation: "GET /nodes/{node}/qemu/{vmid}/firewall/rules", kind: "error" };
    const { list, state } = await groupWith([office], [fault]);
    state.containers = { 300: { host: "pve01", name: "dns" } };
    await assert.rejects(planRemoval(list, () => false));
  });

  it("are only added to a template", async () => {
    const { lab, state, list } = await groupWith([]);
    await lab.create(tokens.download, talosIso);
    await lab.create(tokens.vm, vmArgs(50_011));
    state.firewall["vm/50011"] = scope(first);
    const firewall = { device: { bridge: "vmbr0", mtu: 1500 }, rules: [{ comment: "ping" }] };
    for (const _ of ["first", "repeated"]) await filterTemplate(list.api, "pve01", "50011", firewall);
    assert.deepEqual(
      state.firewall["vm/50011"].rules.map((each) => each.comment),
      ["ping", "first"],
    );
  });

  it("are added to and deleted from a VM, whose own reference does not keep the group", async () => {
    const { lab, state, list: group, comments } = await groupWith([office]);
    await lab.create(tokens.download, talosIso);
    await lab.create(tokens.vm, vmArgs(50_011));
    state.firewall["vm/50011"] = scope(first);
    const list = { api: group.api, owner: { host: "pve01", vmId: 50_011 }, planned: [nodeRule("cluster-50")] };
    await carryOut(planRules(list));
    const { rules, options } = state.firewall["vm/50011"];
    assert.deepEqual([rules, options?.enabled], [[first, { ...reference, enabled: true }], true]);
    await carryOut(planRemoval(group, (vmId) => vmId === 50_011));
    await carryOut(planRemoval(list, () => false));
    assert.deepEqual([rules, comments()], [[first], undefined]);
  });
});

describe("the provider in the lab, with a rule of an administrator", () => {
  async function deployed() {
    const lab = newDataCenter();
    const args = { name: "nodes", rules: [office, { ...ping, proto: "icmp" }] };
    const stored = await lab.create(tokens.group, args);
    const rules = () => lab.dataCenter.state.securityGroups.nodes?.rules ?? [];
    rules().unshift(first);
    return { lab, args, stored, rules, comments: () => rules().map((each) => each.comment) };
  }

  it("deletes it in any update", async () => {
    const { lab, args, stored, comments } = await deployed();
    await lab.update(tokens.group, stored, { ...args, comment: "other" });
    assert.deepEqual(comments(), ["office", "ping"]);
  });

  it("fails to update a list whose stored rule is missing", async () => {
    const { lab, args, stored, rules } = await deployed();
    rules().pop();
    await assert.rejects(lab.update(tokens.group, stored, args), /could not find rule with signature/);
  });

  it("deletes by the stored positions, and then fails to delete the group", async () => {
    const { lab, stored, comments } = await deployed();
    await assert.rejects(lab.remove(tokens.group, stored), /Security group 'nodes' is not empty/);
    assert.deepEqual(comments(), ["ping"]);
  });
});
