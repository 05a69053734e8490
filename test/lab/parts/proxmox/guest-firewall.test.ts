import assert from "node:assert/strict";
import type { LoopbackServer } from "../../../../lab/loopback.ts";
import type { Properties } from "../../../../lab/protocol/properties.ts";
import { openRest } from "../../../../lab/proxmox/rest.ts";
import type { FirewallScope } from "../../../../lab/proxmox/state.ts";
import type { FaultRule } from "../../../../lab/world/faults.ts";
import { ProxmoxApi } from "../../../../machines/proxmox/api.ts";
import type { FormerFirewall } from "../../../../stacks/shared/firewall/changes.ts";
import { FirewallRequests } from "../../../../stacks/shared/firewall/requests.ts";
import { planFirewall } from "../../../../stacks/shared/firewall.ts";
import { newDataCenter } from "./data-center.ts";

const ssh = { type: "in", action: "ACCEPT", dport: "22", comment: "administrator" };
const office = { name: "192.168.1.0/24" };
const hostRule = { source: "10.0.0.1", comment: "orrery: host pve01" };
const enabled = { isEnabled: true, ranges: ["10.0.0.0/8"], rules: [hostRule], hasZone: false };
const dropping = { ...enabled, inputPolicy: "DROP" };
const accepting = { ...enabled, inputPolicy: "ACCEPT" };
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
    return { before, firewall, requests, deploy, entries };
  }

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
    assert.deepEqual(firewall, before);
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
          if (firewall.options) assert.deepEqual(entries(), complete);
          return deploy(wanted, deployed);
        });
      await twice(dropping);
      assert.deepEqual([firewall.options?.inputPolicy, entries()], ["DROP", complete]);
      await twice(undefined, dropping);
      assert.deepEqual(firewall, before);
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
