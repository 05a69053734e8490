/** Only checks the configuration: no packet passes the firewall. */
import assert from "node:assert/strict";
import { changesOf } from "../../lab/support/import.ts";
import type { Open } from "./support/client.ts";
import { describeWithAdmin, siteOfSuite, target } from "./support/suite.ts";

const root = "/cluster/firewall";

describeWithAdmin("a data center with a firewall of its own", () => {
  const { api, admin = api, hosts } = target;
  const policies = { enable: 1, policy_in: "REJECT", policy_forward: "DROP" };
  const options = async () => {
    const { digest: _, ...values } = await admin.get(`${root}/options`);
    return values;
  };
  const list = async (path: string, key: string): Promise<string[]> =>
    (await admin.get(`${root}/${path}`)).map((each: Open) => each[key]);
  const addRule = (comment: string) =>
    admin.change("POST", `${root}/rules`, { type: "in", action: "ACCEPT", enable: 1, comment });
  const deleteRule = async (comment: string) =>
    admin.change("DELETE", `${root}/rules/${(await list("rules", "comment")).indexOf(comment)}`);
  let isPrepared = false;

  // The rule accepts everything, so that the policy locks nobody out.
  before(async function () {
    const existing = [Object.keys(await options()), await list("rules", "pos"), await list("ipset", "name")];
    if (existing.flat().length > 0) this.skip();
    isPrepared = true;
    await addRule("administrator");
    await admin.change("POST", `${root}/ipset`, { name: "management" });
    await admin.change("POST", `${root}/ipset/management`, { cidr: "192.0.2.0/24" });
    await admin.change("PUT", `${root}/options`, policies);
  });
  const site = siteOfSuite(["shared"]);
  after(async () => {
    if (!isPrepared) return;
    await admin.change("PUT", `${root}/options`, { delete: Object.keys(policies).join() });
    await admin.change("DELETE", `${root}/ipset/management?force=1`);
    await deleteRule("administrator");
  });
  const deploy = (firewall: object) => {
    site.edit("shared", (config) => {
      for (const [index, host] of hosts.entries()) config.proxmox.hosts[host].addresses = [`2001:db8::${index + 1}`];
      config.firewall = { enabled: true, ...firewall };
    });
    return site.succeed("up shared");
  };

  it("keeps its policies and gets no further access", async () => {
    await deploy({ managementRanges: ["198.51.100.0/24"] });
    assert.deepEqual([await options(), await list("ipset/management", "cidr")], [policies, ["192.0.2.0/24"]]);
  });

  it("gets Orrery's entries after its own if the stack file sets a policy", async () => {
    await deploy({ inputPolicy: "DROP", managementRanges: ["198.51.100.7/32", "2001:db8:0:10::/64", "0.0.0.0/0"] });
    const own = hosts.map((host) => `orrery: host ${host}`);
    assert.deepEqual(await options(), { ...policies, policy_in: "DROP" });
    assert.deepEqual(await list("rules", "comment"), ["administrator", ...own]);
    assert.deepEqual(new Set(await list("rules", "enable")), new Set([1]));
    assert.deepEqual(changesOf(await site.succeed("preview shared --refresh")), []);
  });

  it("keeps its members when Orrery's ranges change", async () => {
    await deploy({ inputPolicy: "DROP", managementRanges: ["203.0.113.0/24"] });
    assert.deepEqual(await list("ipset/management", "cidr"), ["192.0.2.0/24", "203.0.113.0/24"]);
  });

  it("keeps a rule that has moved Orrery's, and gets its policy back", async () => {
    await addRule("later");
    await site.succeed("destroy --yes");
    const rules = await list("rules", "comment");
    await deleteRule("later");
    assert.deepEqual([rules, await options()], [["later", "administrator"], policies]);
  });
});

describeWithAdmin("a disabled firewall, and a guest that has enabled its own", () => {
  const { api, admin = api, hosts, lastVmId: vmid, bridge } = target;
  const site = siteOfSuite(["shared"]);

  it("stays disabled", async function () {
    if ((await admin.get(`${root}/options`)).enable) this.skip();
    const path = `/nodes/${hosts[0]}/qemu`;
    await admin.change("POST", path, { vmid, name: "nas", net0: `virtio,bridge=${bridge},firewall=1` });
    try {
      await admin.change("PUT", `${path}/${vmid}/firewall/options`, { enable: 1 });
      await site.untilListed(vmid, "stopped", "nas");
      site.edit("shared", (config) => Object.assign(config, { firewall: { enabled: true } }));
      assert.match(await site.fail("up shared"), new RegExp(`would also filter other guests, .*nas \\(${vmid}\\)`));
      assert.ok(!(await admin.get(`${root}/options`)).enable);
    } finally {
      await admin.change("DELETE", `${path}/${vmid}?purge=1`);
    }
  });
});
