import assert from "node:assert/strict";
import { vyosPlan } from "../../../../../src/features/router/resources/router.ts";
import { planCluster } from "../../../../../src/program/plan/plan.ts";
import { testCluster, testShared } from "../../../../support/site.ts";

describe("NAT and DHCP on VyOS", () => {
  const sol = testCluster({ id: 101, network: { mode: "vlan" } });
  const { addresses, nodes } = planCluster("sol", { shared: testShared(), clusters: { sol } }).facts;
  const plan = (more: object) =>
    vyosPlan({ addresses, nodes, hostAddresses: [], router: { version: "1.4", interface: "eth1", ...more } });
  const added = (more: object, version = "1.4") =>
    plan({ ...more, version })?.set.filter((line) => !plan({ version })?.set.includes(line));

  it("translates the node subnet, and deletes the rule with false", () => {
    assert.deepEqual(added({ nat: "eth0" }), [
      "nat source rule 900101 outbound-interface name 'eth0'",
      "nat source rule 900101 source address '10.101.0.0/24'",
      "nat source rule 900101 translation address 'masquerade'",
    ]);
    assert.deepEqual(added({ nat: false }), []);
    assert.ok(plan({ nat: false })?.own.includes("nat source rule 900101"));
    assert.doesNotMatch(JSON.stringify(plan({})), /nat source/);
  });

  it("leases a range without the addresses of nodes", () => {
    const dhcp = { first: 19, last: 21, nameServers: ["10.0.0.53"] };
    const lines = (version: string) => added({ dhcp }, version)?.map((line) => line.split("10.101.0.0/24 ")[1]);
    assert.deepEqual(lines("1.4"), [
      "range machines start '10.101.0.19'",
      "range machines stop '10.101.0.21'",
      "exclude '10.101.0.21'",
      "name-server '10.0.0.53'",
    ]);
    assert.equal(lines("1.5")?.at(-1), "option name-server '10.0.0.53'");
  });
});
