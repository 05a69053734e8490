import assert from "node:assert/strict";
import { describe as line } from "../../../../src/config/problems.ts";
import { checkCluster } from "../../../../src/program/plan/plan.ts";
import { vnetRangeProblems } from "../../../../src/program/plan/vnet-collisions.ts";
import { testCluster, testShared } from "../../../support/site.ts";

describe("ranges of VNets without a cluster", () => {
  const siteWith = (cidr: string, gateway: string, changes = {}) => {
    const lab = { vni: 201, subnets: [{ cidr: "192.168.7.0/24", gateway: "192.168.7.1" }] };
    const shared = testShared({ sdn: { vnets: { lab, office: { vni: 200, subnets: [{ cidr, gateway }] } } } });
    return { shared, clusters: { sol: testCluster(changes) } };
  };

  for (const [cidr, gateway, expected] of [
    ["10.200.0.0/24", "10.200.0.1", []],
    ["10.101.0.0/16", "10.101.0.1", ["cidr overlaps nodes 10.101.0.0/24 of stack sol"]],
    ["10.101.200.0/24", "10.101.200.1", ["cidr overlaps pods 10.101.128.0/17 of stack sol"]],
    ["fd00:101:1b::/64", "fd00:101:1b::1", ["cidr overlaps load balancers fd00:101:1b::/120 of stack sol"]],
    ["10.10.50.0/25", "10.10.50.1", ["cidr overlaps downstream clusters 10.10.50.0/24 of stack sol"]],
    ["10.255.0.0/24", "10.255.0.254", ["cidr overlaps the address 10.255.0.1 of host pve01"]],
    ["192.168.0.0/16", "192.168.0.1", ["cidr overlaps 192.168.7.0/24 of VNet lab"]],
    ["10.200.0.0/24", "fd00::1", ["gateway is outside its subnet"]],
  ] as const) {
    it(`${cidr}: ${expected[0] ?? "is free"}`, () => {
      const problems = vnetRangeProblems(siteWith(cidr, gateway, { downstream: { clusters: {} } }));
      assert.deepEqual(
        problems.map(
          ({ path, message }) => `${path.replace("orrery:shared.sdn.vnets.office.subnets[0].", "")} ${message}`,
        ),
        expected,
      );
    });
  }

  it("are also refused in the plan of a cluster that is added later", () => {
    assert.deepEqual(checkCluster("sol", siteWith("10.200.0.0/24", "10.200.0.1", { id: 200 })).problems.map(line), [
      'Pulumi.shared.yaml: orrery:shared.sdn.vnets.office.subnets[0].cidr: overlaps nodes 10.200.0.0/24 of stack sol (found "10.200.0.0/24", expected a range that nothing else uses)',
    ]);
  });
});
