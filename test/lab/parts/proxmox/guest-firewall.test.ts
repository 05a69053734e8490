import assert from "node:assert/strict";
import type { LoopbackServer } from "../../../../src/lab/loopback.ts";
import type { Properties } from "../../../../src/lab/protocol/properties.ts";
import { openRest } from "../../../../src/lab/proxmox/rest.ts";
import type { FirewallScope } from "../../../../src/lab/proxmox/state.ts";
import type { FaultRule } from "../../../../src/lab/world/faults.ts";
import { FirewallRequests } from "../../../../src/program/shared/firewall/requests.ts";
import type { FormerFirewall } from "../../../../src/program/shared/firewall/take-over.compat.ts";
import { planFirewall } from "../../../../src/program/shared/firewall.ts";
import { ProxmoxApi } from "../../../../src/proxmox/api.ts";
import { newDataCenter } from "./data-center.ts";

const ssh = { type: "in", action: "ACCEPT", dport: "22", comment: "administrator" };
const office = { name: "192.168.1.0/24" };
const hostRule = { source: "10.0.0.1", comment: "orrery: host pve01" };
const enabled = { isEnabled: true, ranges: ["10.0.0.0/8"], rules: [hostRule], hasZone: false };
const dropping = { ...enabled, inputPolicy: "DROP" };
const accepting = { ...enabled, inputPolicy: "ACCEPT" };
const leftOn = { enabled: true, inputPolicy: "ACCEPT" };
const opened = "the input policy of the data center changes to ACCEPT, which opens all ports of the hosts";

type Settings = Parameters<typeof planFirewall>[1];

describe("changes of the data center's firewall", () => {
  const servers: LoopbackServer[] = [];
  afterEach(() => {
    for (const server of servers.splice(0)) server.close();
  });

  /** Opens a data center with a rule and a member of an administrator. */
  async function dataCenterWith(options: Properties | undefined, faults: FaultRule[] = []) {
    const { dataCenter, vms, apiToken } = newDataCenter(faults);
    const before: FirewallScope = { options, rules: [ssh], ipsets: { management: { cidrs: [office] } } };
    const firewall = structuredClone(before);
    dataCenter.state.firewall.cluster = firewall;
    const server = await openRest(dataCenter, vms);
    servers.push(server);
    const env = { ORRERY_PROXMOX_MIRROR: server.url, PROXMOX_VE_API_TOKEN: apiToken };
    const requests = new FirewallRequests(new ProxmoxApi({ insecure: false }, env));
    const deploy = async (wanted: Settings, deployed?: Settings, former?: FormerFirewall) => {
      const { changes, warnings, refusal } = await planFirewall(requests, wanted, deployed, former);
      if (refusal) throw new Error(refusal);
      for (const change of changes) await change.apply();
      return warnings;
    };
    const entries = () => [
      ...firewall.rules.map(({ comment, enabled }) => (enabled === false ? "disabled" : comment)),
      ...(firewall.ipsets.management?.cidrs ?? []).map(({ name }: Properties) => name),
    ];
    return { before, firewall, requests, deploy, entries, state: dataCenter.state };
  }

  it("are refused while they would filter other guests, until an administrator has decided", async () => {
    const { before, firewall, deploy, state } = await dataCenterWith(undefined);
    const [host = ""] = Object.keys(state.hosts);
    const addVm = (vmId: number, name: string, isEnabled: boolean, isUsed: boolean, description = "") => {
      const config = {
        name,
        description,
        networkDevices: [{ bridge: "vmbr0" }, { bridge: "vmbr0", firewall: isUsed }],
      };
      state.vms[vmId] = { vmId, host, status: "running", config, volumes: {} };
      state.firewall[`vm/${vmId}`] = { options: { enabled: isEnabled }, rules: [], ipsets: {} };
    };
    addVm(100, "nas", true, true);
    addVm(101, "only-the-device", false, true);
    addVm(102, "only-the-option", true, false);
    addVm(102_011, "lunacp01", true, true, "control plane of cluster luna");
    state.containers = { 200: { host, name: "dns", net0: "name=eth0,firewall=1" } };
    state.firewall["vm/200"] = { options: { enabled: true }, rules: [], ipsets: {} };
    await assert.rejects(deploy(enabled), /no effect yet: nas \(100\), dns \(200\); disable it in their Firewall/);
    assert.deepEqual(firewall, before);
    addVm(100, "nas", false, true);
    await assert.rejects(deploy(enabled), /no effect yet: dns \(200\); .* --enable 1 --policy_in ACCEPT/);
    firewall.options = { enabled: true, inputPolicy: "ACCEPT" };
    assert.deepEqual(await deploy(enabled), []);
  });

  it("do not enforce a closed output policy, unless the administrator enables the firewall", async () => {
    const { firewall, deploy } = await dataCenterWith({ enabled: false, outputPolicy: "DROP" });
    await assert.rejects(deploy(enabled), /would also enforce its policy_out: DROP/);
    firewall.options = { enabled: true, outputPolicy: "DROP" };
    await deploy(enabled);
  });

  it("are refused while they would enforce other rules, and name what cannot be read", async () => {
    const { firewall, deploy, state } = await dataCenterWith(undefined);
    const drop = { type: "in", action: "DROP", dport: "8006" };
    firewall.rules.push(drop);
    state.hosts = Object.fromEntries(
      ["a", "b", "c", "d"].map((name) => [name, { threads: 1, memoryMiB: 1, devices: {} }]),
    );
    state.offlineHosts = ["d"];
    state.firewall["host/a"] = { rules: [drop], ipsets: {} };
    state.firewall["host/b"] = { rules: [ssh, { ...drop, enabled: false }], ipsets: {} };
    state.firewall["host/c"] = { options: { enabled: false }, rules: [drop], ipsets: {} };
    state.sdn.wanted["vnet/dmz"] = { kind: "vnet", id: "dmz", config: {} };
    state.firewall["vnet/dmz"] = { options: { enabled: true }, rules: [], ipsets: {} };
    await assert.rejects(
      deploy(enabled),
      /would also enforce the existing rules of the data center, host a, VNet dmz, /,
    );
    assert.equal(firewall.options, undefined);
    firewall.rules.pop();
    for (const scope of ["host/a", "vnet/dmz"]) delete state.firewall[scope];
    assert.deepEqual(await deploy(enabled), [
      "enabling the firewall of the data center can also enforce rules of host d, which cannot be read",
    ]);
    assert.deepEqual(await deploy(enabled, enabled), []);
  });

  for (const inputPolicy of ["DROP", "REJECT", undefined]) {
    it(`keep a closed firewall with the input policy ${inputPolicy}, and add no access to it`, async () => {
      const options = { enabled: true, outputPolicy: "DROP", ...(inputPolicy && { inputPolicy }) };
      const { before, firewall, deploy, entries } = await dataCenterWith(options);
      await deploy(enabled);
      assert.deepEqual(firewall.options, options);
      assert.deepEqual(entries(), ["administrator", office.name]);
      await deploy(undefined, enabled);
      assert.deepEqual(firewall, before);
    });
  }

  it("do not start to drop connections by enabling the firewall", async () => {
    const fresh = await dataCenterWith(undefined);
    await fresh.deploy(enabled);
    assert.deepEqual(fresh.firewall.options, { enabled: true, inputPolicy: "ACCEPT" });
    const prepared = await dataCenterWith({ inputPolicy: "DROP" });
    await assert.rejects(
      prepared.deploy(enabled),
      /input policy DROP in a disabled firewall.*set `firewall.inputPolicy`/,
    );
  });

  for (const options of [undefined, { enabled: false }, { inputPolicy: "DROP" }]) {
    it(`leave the firewall on for other guests, and the hosts open, after it was ${JSON.stringify(options)}`, async () => {
      const { before, firewall, deploy } = await dataCenterWith(options);
      await deploy(dropping);
      assert.match(String(await deploy(undefined, dropping)), /stays enabled, with the input policy ACCEPT/);
      assert.deepEqual(firewall, { ...before, options: leftOn });
      await deploy(enabled);
      assert.deepEqual([await deploy(undefined, enabled), firewall.options], [[], leftOn]);
    });
  }

  it("warn before they open a firewall, and close it again", async () => {
    const { before, firewall, deploy } = await dataCenterWith({ enabled: true });
    assert.ok((await deploy(accepting))?.includes(opened));
    assert.equal(firewall.options?.inputPolicy, "ACCEPT");
    await deploy(enabled, accepting);
    assert.deepEqual(firewall.options, { enabled: true });
    await deploy(undefined, enabled);
    assert.deepEqual(firewall, before);
  });

  it("keep a policy that an administrator has closed since, and the access that it needs", async () => {
    const { firewall, deploy, entries } = await dataCenterWith(undefined);
    await deploy(accepting);
    firewall.options = { enabled: true, inputPolicy: "DROP" };
    assert.match(String(await deploy(accepting, accepting)), /keeps its input policy DROP/);
    assert.match(String(await deploy(undefined, accepting)), /keeps its input policy, and the entries/);
    assert.deepEqual(firewall.options, { enabled: true, inputPolicy: "DROP" });
    assert.deepEqual(entries(), ["administrator", office.name, "10.0.0.0/8"]);
  });

  it("do not take over a member that an administrator has added", async () => {
    const { before, firewall, deploy } = await dataCenterWith(undefined);
    const same = { ...dropping, ranges: [office.name] };
    await deploy(same);
    await deploy(undefined, same);
    assert.deepEqual(firewall, { ...before, options: leftOn });
  });

  it("delete no other rule if the list changes just before a deletion", async () => {
    const { firewall, requests, deploy, entries } = await dataCenterWith(undefined);
    await deploy(dropping);
    const { changes } = await planFirewall(requests, undefined, dropping);
    firewall.rules.unshift({ ...ssh, comment: "later" });
    for (const change of changes) await change.apply();
    assert.deepEqual(entries(), ["later", "administrator", office.name]);
  });

  it("are completed after a lost response at any step, and never drop before the entries exist", async () => {
    const complete = ["administrator", hostRule.comment, office.name, "10.0.0.0/8"];
    let failures = 0;
    for (let skip = 0; failures === skip; skip += 1) {
      const fault: FaultRule = { provider: "proxmox", kind: "lost", skip, times: 1 };
      const { before, firewall, deploy, entries } = await dataCenterWith(undefined, [fault]);
      const twice = (wanted: Settings, deployed?: Settings) =>
        deploy(wanted, deployed).catch(() => {
          failures += 1;
          if (firewall.options?.inputPolicy === "DROP") assert.deepEqual(entries(), complete);
          return deploy(wanted, deployed);
        });
      await twice(dropping);
      assert.deepEqual([firewall.options?.inputPolicy, entries()], ["DROP", complete]);
      await twice(undefined, dropping);
      assert.deepEqual(firewall, { ...before, options: leftOn });
    }
    assert.equal(failures, 10);
  });

  it("take over the entries of an earlier release, and leave its closed firewall closed", async () => {
    const { firewall, deploy, entries } = await dataCenterWith({ enabled: true, inputPolicy: "DROP" });
    firewall.rules.push({ type: "in", action: "ACCEPT", source: "10.0.0.1", comment: "host pve01" });
    firewall.ipsets.management?.cidrs.push({ name: "10.0.0.0/8" });
    await deploy(dropping, undefined, { inputPolicy: "DROP", ranges: enabled.ranges, hasRules: true });
    const moved = { ...enabled, ranges: ["172.16.0.0/12"] };
    await deploy(moved, dropping);
    await deploy(undefined, moved);
    assert.deepEqual(entries(), ["administrator", hostRule.comment, office.name, "172.16.0.0/12"]);
    assert.deepEqual(firewall.options, { enabled: true, inputPolicy: "DROP" });
  });
});
