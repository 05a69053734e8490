/** Only checks the configuration: no packet passes a VLAN or EVPN. */
import assert from "node:assert/strict";
import { changesOf } from "../../lab/support/import.ts";
import type { Open } from "./support/client.ts";
import { describeWithAdmin, siteOfSuite, target } from "./support/suite.ts";

describeWithAdmin("the SDN of the stack shared", () => {
  const { api, admin = api, hosts } = target;
  const site = siteOfSuite(["shared"]);
  const subnets = [
    { cidr: "198.51.100.0/24", gateway: "198.51.100.254" },
    { cidr: "2001:db8:200::/64", gateway: "2001:db8:200::fffe" },
  ];
  const bridges = () =>
    Promise.all(hosts.map(async (host) => (await api.get(`/nodes/${host}/sdn/zones/orrtest/content`))[0]?.status));

  let addresses: string[];

  before(async () => {
    const members: Open[] = await admin.get("/cluster/status");
    addresses = hosts.map((host) => members.find(({ name }) => name === host).ip);
    site.edit("shared", (config) => {
      for (const [index, host] of hosts.entries()) config.proxmox.hosts[host].addresses = [addresses[index]];
      const vnets = { orrnet: { vni: 200, subnets } };
      config.sdn = { zone: "orrtest", exitNodes: [hosts[0]], primaryExitNode: hosts[0], vnets };
    });
  });

  it("neither adopts nor deletes the controller of an administrator", async () => {
    const controller = { controller: "evpnctl", type: "evpn", asn: 4_200_001_000, peers: addresses.join() };
    await admin.change("POST", "/cluster/sdn/controllers", controller);
    try {
      assert.match(await site.fail("up shared"), /the SDN controller evpnctl already exists/);
    } finally {
      await admin.change("DELETE", "/cluster/sdn/controllers/evpnctl");
    }
  });

  it("does not apply the pending changes of an administrator", async () => {
    await admin.change("POST", "/cluster/sdn/zones", { zone: "orradmin", type: "simple" });
    try {
      assert.match(await site.fail("up shared"), /pending changes that Orrery did not make \(zone orradmin\)/);
    } finally {
      await admin.change("DELETE", "/cluster/sdn/zones/orradmin");
    }
  });

  it("does not activate the pending interfaces of a host", async function () {
    const path = `/nodes/${hosts.at(-1)}/network`;
    // The end of the test would revert them too.
    if (JSON.parse(String((await admin.send("GET", path)).body)).changes) this.skip();
    await admin.change("POST", path, { iface: "vmbr250", type: "bridge" });
    try {
      assert.match(await site.fail("up shared"), new RegExp(`did not make \\(interfaces of ${hosts.at(-1)}\\)`));
    } finally {
      await admin.change("DELETE", path);
    }
  });

  it("reports hosts that skip a VNet because they have no IPv6 route, with their logs", async function () {
    const { code, output } = await site.run("up shared");
    if (code === 0) {
      // These hosts have the route.
      assert.deepEqual(await bridges(), Array(hosts.length).fill("available"));
      this.skip();
    }
    assert.match(JSON.stringify(output), /the bridge orrnet is missing on .* set `snat: ipv4`.*ip route get 2001:4860/);
  });

  it("has the bridge on all hosts with SNAT for IPv4 only", async () => {
    site.edit("shared", ({ sdn }) => Object.assign(sdn.vnets.orrnet, { snat: "ipv4" }));
    await site.succeed("up shared");
    assert.deepEqual(await bridges(), Array(hosts.length).fill("available"));
    assert.deepEqual(changesOf(await site.succeed("preview shared --refresh")), []);
  });

  it("changes and removes settings of its zone", async () => {
    site.edit("shared", ({ sdn }) => Object.assign(sdn, { mtu: 1400, exitNodes: [], primaryExitNode: undefined }));
    await site.succeed("up shared");
    const { mtu, exitnodes, state } = await api.get("/cluster/sdn/zones/orrtest?pending=1");
    assert.deepEqual([Number(mtu), exitnodes, state], [1400, undefined, undefined]);
  });
});
