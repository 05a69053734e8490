import assert from "node:assert/strict";
import { requireWithin } from "../../../machines/wait.ts";
import { changesOf } from "../../lab/support/import.ts";
import type { Open } from "./support/client.ts";
import { configurationOf } from "./support/configuration.ts";
import { describeWithAdmin, siteOfSuite, target } from "./support/suite.ts";

const firewall = "/cluster/firewall";
const sdn = "/cluster/sdn";

describeWithAdmin("three hosts with a firewall and an SDN zone of their own", () => {
  const { api, admin = api, hosts, id } = target;
  const policies = { enable: 1, policy_in: "REJECT", policy_forward: "DROP" };
  /** Requests that remove what the administrator has created, in reverse order. */
  const undo: (() => Promise<void>)[] = [];
  const create = async (path: string, values: Open, name: string) => {
    await admin.change("POST", path, values);
    undo.unshift(() => admin.change("DELETE", `${path}/${name}`));
  };

  before(async function () {
    const existing = await configurationOf(target);
    const paths = ["options", "rules", "ipset"].map((part) => `${firewall}/${part}`);
    const hasFirewall = paths.some((path) => Object.keys(existing[path]).length > 0);
    if (hosts.length < 3 || hasFirewall || existing[`${sdn}/zones?pending=1`].length > 0) this.skip();
    // The rule accepts everything, so that the policy locks nobody out.
    await create(`${firewall}/rules`, { type: "in", action: "ACCEPT", enable: 1, comment: "administrator" }, "0");
    await create(`${firewall}/ipset`, { name: "management" }, "management?force=1");
    await admin.change("POST", `${firewall}/ipset/management`, { cidr: "192.0.2.0/24" });
    await admin.change("PUT", `${firewall}/options`, policies);
    undo.unshift(() => admin.change("PUT", `${firewall}/options`, { delete: Object.keys(policies).join() }));
    undo.unshift(() => admin.change("PUT", sdn));
    await create(`${sdn}/zones`, { zone: "orradmin", type: "simple" }, "orradmin");
    await create(`${sdn}/vnets`, { vnet: "orroffic", zone: "orradmin" }, "orroffic");
    await admin.change("PUT", sdn);
    for (const host of hosts) await untilBridge(host, "orradmin");
  });
  const site = siteOfSuite();
  after(async () => {
    for (const step of undo) await step();
  });

  /** The task of an apply ends before the hosts have reloaded their networks. */
  function untilBridge(host: string, zone: string): Promise<void> {
    return requireWithin(120, async () => {
      assert.equal((await admin.get(`/nodes/${host}/sdn/zones/${zone}/content`))[0]?.status, "available");
    });
  }

  const suffixes = [11, 12, 13, 21];
  const places = async () =>
    (await Promise.all(suffixes.map((suffix) => site.vm(suffix)))).map(({ host, status, config }) => {
      return { host, status: status.status, tags: config.tags, onboot: config.onboot };
    });

  it("run a cluster in mode sdn behind the firewall", async () => {
    const members: Open[] = await admin.get("/cluster/status");
    site.edit("shared", (config) => {
      for (const host of hosts) config.proxmox.hosts[host].addresses = [members.find(({ name }) => name === host).ip];
      config.sdn = { zone: "orrtest", exitNodes: [hosts[0]] };
      config.firewall = { enabled: true, inputPolicy: "DROP", managementRanges: ["198.51.100.0/24"] };
    });
    site.edit("luna", (config) => {
      config.network = { mode: "sdn", snat: "ipv4" };
      config.controlPlanes.count = 3;
      config.workers = { wk: { count: 1, cores: 1, memoryMiB: 2048, diskGiB: 10 } };
    });
    await site.succeed("up luna");
    for (const suffix of suffixes) {
      const { path, config, status } = await site.vm(suffix);
      assert.match(config.net0, new RegExp(`bridge=vnet${id},firewall=1`));
      assert.deepEqual([status.status, (await api.get(`${path}/firewall/options`)).enable], ["running", 1]);
    }
    for (const host of hosts) await untilBridge(host, "orradmin");
  });

  it("can be emptied for a maintenance, and get their VMs back", async () => {
    const before = await places();
    const [{ host }] = before.slice(1);
    await site.succeed(`maintain ${host} --yes`);
    assert.deepEqual(
      (await places()).filter((vm) => vm.host === host && vm.status === "running"),
      [],
    );
    await site.succeed(`resume ${host}`);
    assert.deepEqual(await places(), before);
    assert.deepEqual(changesOf(await site.succeed("preview luna --only --refresh")), []);
  });
});
