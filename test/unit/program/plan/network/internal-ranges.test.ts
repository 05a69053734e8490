import assert from "node:assert/strict";
import type { Problem } from "../../../../../src/config/problems.ts";
import { collisionProblems } from "../../../../../src/program/plan/collisions.ts";
import { externalNetwork, testCluster, testShared } from "../../../../support/site.ts";

const cilium = (entry: object) => ({ addons: { cilium: entry } });
const router = { address: "192.168.1.1", asn: 65000 };
const otherCni = { provided: ["cni"] };

/** Returns the overlaps of a second cluster with a first one, which has the same pod and Service ranges. */
function problemsOf(second: object, ranges: object = {}, first: object = {}, newStack?: string): Problem[] {
  const elsewhere = { nodeSubnets: ["192.168.2.0/24"], gateways: ["192.168.2.1"], vip: "192.168.2.10" };
  const clusters = {
    a: testCluster({ id: 101, network: { ...externalNetwork, loadBalancerRanges: ["10.9.0.0/24"] }, ...first }, "a"),
    b: testCluster({ id: 102, network: { ...externalNetwork, ...elsewhere, ...ranges }, ...second }, "b"),
  };
  return collisionProblems("b", { shared: testShared(), clusters, newStack });
}

function overlaps(...site: Parameters<typeof problemsOf>): string[] {
  return problemsOf(...site).map(({ message }) => message.replace(/ \S+ of stack a$/, ""));
}

describe("equal pod and Service ranges in two clusters", () => {
  const pods = ["pods overlap pods"];
  const rows: [string, object, string[]][] = [
    ["nothing routes them", {}, []],
    ["BGP only announces the load balancers", cilium({ settings: { router, announcePods: false } }), []],
    ["BGP announces the pods", cilium({ settings: { router } }), pods],
    [
      "the user sets up BGP",
      cilium({ values: { bgpControlPlane: { enabled: true } } }),
      [...pods, "services overlap services"],
    ],
    ["a cluster joins a mesh", cilium({ values: { clustermesh: { useAPIServer: true } } }), pods],
    ["pods are not masqueraded", cilium({ values: { enableIPv4Masquerade: false } }), pods],
    ["pods keep their address in a wider range", cilium({ values: { ipv4NativeRoutingCIDR: "172.16.0.0/12" } }), pods],
  ];
  for (const [name, settings, expected] of rows) {
    it(`${expected.length > 0 ? "are refused" : "are allowed"} if ${name}`, () => {
      assert.deepEqual(overlaps(settings), expected);
      assert.deepEqual(overlaps({}, {}, settings), expected);
    });
  }

  it("are refused for the pods of a cluster in a VLAN, which the router reaches", () => {
    const ranges = { podSubnets: ["10.101.128.0/17"], serviceSubnets: ["10.101.96.0/24"] };
    assert.deepEqual(overlaps({}, ranges, { network: { mode: "vlan" } }), pods);
  });

  it("name the setting that routes them, because running clusters cannot change their ranges", () => {
    const hints = (...site: Parameters<typeof problemsOf>) => problemsOf(...site).map(({ hint }) => hint);
    assert.deepEqual(hints(cilium({ values: { enableIPv4Masquerade: false } }), {}, cilium({ settings: { router } })), [
      "or keep them inside each cluster: remove addons.cilium.values.enableIPv4Masquerade in Pulumi.b.yaml, " +
        "and set `announcePods: false` under `addons.cilium.settings` in Pulumi.a.yaml",
    ]);
    assert.deepEqual(hints({}, { podSubnets: ["10.101.128.0/17"] }, { network: { mode: "vlan" } }), [undefined]);
    assert.deepEqual(hints(cilium({ settings: { router } }), { podSubnets: ["10.9.0.0/16"] }), [undefined]);
  });

  it("never cover the nodes or load balancers of the other cluster", () => {
    const ranges = { podSubnets: ["10.9.0.0/16"], serviceSubnets: ["192.168.1.0/24"] };
    const expected = ["pods overlap load balancers", "services overlap nodes"];
    assert.deepEqual(overlaps({}, ranges), expected);
    assert.deepEqual(overlaps(otherCni, ranges, {}, "b"), expected);
    // A running cluster with another network plugin has to keep its ranges.
    assert.deepEqual(overlaps(otherCni, ranges), []);
  });
});
