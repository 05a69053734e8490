import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { staticRoutes, vyosRoutes } from "../../../../../../components/network/routes.ts";
import { planAddresses } from "../../../../../../src/program/plan/network/addresses.ts";
import { testCluster, testShared } from "../../../../../support/site.ts";

const root = join(import.meta.dirname, "../../../../../..");

function network(example: string, ...args: string[]) {
  const command = ["src/cli/main.ts", "network", "--lab", "--folder", `examples/${example}`, ...args];
  return spawnSync(process.execPath, command, { cwd: root, encoding: "utf8" });
}

describe("network", function () {
  this.timeout(60_000);

  it("prints the script for the hosts of a cluster that is not deployed", () => {
    const { status, stdout, stderr } = network("frr", "luna", "hosts");
    assert.equal(status, 0, stderr);
    assert.match(
      stdout,
      /^#!\/bin\/sh\n.*^iface vnet102 .*^router bgp 4200001000 vrf vrf_evpnz1$.*description lunacp01$/ms,
    );
  });

  it("prints the commands for the gateway of downstream clusters, which the first `up` needs", () => {
    const { status, stdout, stderr } = network("platform", "sol", "downstream");
    assert.equal(status, 0, stderr);
    assert.match(stdout, /^set protocols bgp system-as '65000'$.* vif 40 address '10.10.40.1\/24'$/ms);
  });

  it("prints the routes, the downstream network and the names together for VyOS", () => {
    assert.match(
      network("platform", "sol", "gateway").stdout,
      /^set protocols static route 10.101.0.0\/24 next-hop 10.255.0.1$.* vif 40 .*^set service dns /ms,
    );
    assert.equal(
      vyosRoutes("ip route add fd01::/64 via fd00::2"),
      "set protocols static route6 fd01::/64 next-hop fd00::2",
    );
  });

  it("lists the parts after an unknown one", () => {
    const { status, stderr } = network("frr", "luna", "constructor");
    assert.equal(status, 2);
    assert.match(
      stderr,
      /^error: unknown part "constructor"; use routes, hosts, vyos, frr, downstream, dns, host-setup or gateway/,
    );
  });

  it("routes each family through the primary exit node, or says which address it lacks", () => {
    const shared = testShared({ sdn: { exitNodes: ["pve01", "pve02"], primaryExitNode: "pve02" } });
    const { plan } = planAddresses(testCluster(), shared, "sol");
    const routes = (...addresses: string[]) => {
      const proxmox = { ...shared.proxmox, hosts: { pve01: { addresses: ["fd00::1"] }, pve02: { addresses } } };
      return staticRoutes(plan, { ...shared, proxmox }).split("\n");
    };
    assert.deepEqual(routes("10.0.0.2", "fd00::2").slice(0, 4), [
      "# cluster sol, with the endpoint https://[fd00:101::10]:6443",
      "ip route add fd00:101::/64 via fd00::2",
      "ip route add 10.101.0.0/24 via 10.0.0.2",
      "ip route add fd00:101:1b::/120 via fd00::2",
    ]);
    assert.equal(
      routes("10.0.0.2")[1],
      "# no route to fd00:101::/64: add an IPv6 address to proxmox.hosts.pve02.addresses, or change network.primaryFamily before the first `up`",
    );
  });
});
