import assert from "node:assert/strict";
import { checkCluster as checkValue } from "../../../../../src/config/check-value.ts";
import { checkCluster } from "../../../../../src/program/plan/plan.ts";
import { externalNetwork, testCluster, testShared } from "../../../../support/site.ts";

function pathsFor(changes: object): string[] {
  const network = { ...externalNetwork, loadBalancerRanges: ["192.168.1.224/27"], ...changes };
  const overrides = { solwk01: { addresses: ["192.168.1.51"] } };
  const { config, problems } = checkValue({ id: 101, release: "stable", network, overrides }, "Pulumi.sol.yaml", "sol");
  const planned = checkCluster("sol", { shared: testShared(), clusters: { sol: config } });
  return [...problems, ...planned.problems].map(({ path }) => path.replace(/^orrery:cluster\.network\.|\[0\]$/g, ""));
}

describe("a wrong range", () => {
  for (const [key, ranges] of Object.entries({
    nodeSubnets: ["192.168.2.0/24", "172.16.0.0/12", "fd00::/64", "0.0.0.0/0", "192.168.1.1/24 fd00::/64"],
    podSubnets: ["192.168.1.0/24", "0.0.0.0/0", "fd00::/64"],
    serviceSubnets: ["192.168.0.0/16", "192.168.1.0/29"],
    loadBalancerRanges: ["192.168.0.0/16", "172.16.0.0/12", "192.168.1.16/28"],
  })) {
    it(`is one problem in ${key}`, () => {
      for (const range of ranges) assert.deepEqual(pathsFor({ [key]: range.split(" ") }), [key], range);
    });
  }

  it("does not hide another one", () => {
    const changes = { nodeSubnets: ["192.168.2.0/24"], serviceSubnets: ["172.17.0.0/30"] };
    assert.deepEqual(pathsFor(changes), ["nodeSubnets", "serviceSubnets"]);
  });

  it("is one problem for a stack whose ranges it all contains", () => {
    const luna = testCluster({ id: 2, network: { ...externalNetwork, podSubnets: ["10.96.0.0/12"] } }, "luna");
    assert.equal(
      checkCluster("sol", { shared: testShared(), clusters: { sol: testCluster(), luna } }).problems.length,
      1,
    );
  });
});
