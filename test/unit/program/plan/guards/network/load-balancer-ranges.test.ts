import assert from "node:assert/strict";
import { balancerEdgeHazards } from "../../../../../../src/program/plan/guards/network/load-balancer-ranges.ts";
import { stateWithObjects } from "../../../../../support/stored-state.ts";

describe("a load-balancer range at an end of the nodes' subnet", () => {
  const span = "192.168.1.240-192.168.1.255";
  /** @param stop end of the deployed pool; null if Git delivers it. @default the cluster is new */
  function verdict(range: string, stop?: string | null): string[] {
    const addresses = { nodeSubnets: [{ cidr: "192.168.1.0/24" }], loadBalancerRanges: [range] };
    const outputs = { kind: "CiliumLoadBalancerIPPool", spec: { blocks: [{ start: "192.168.1.240", stop }] } };
    const deployed = {
      nodes: new Map(stop === undefined ? [] : [["a", {}]]),
      resources: stateWithObjects(stop ? [outputs] : []),
    };
    return balancerEdgeHazards({ addresses } as never, deployed as never).map(({ isNew }) =>
      isNew ? "refuses" : "warns",
    );
  }

  it("is refused unless the cluster can already have it", () => {
    assert.deepEqual(verdict(span), ["refuses"]);
    assert.deepEqual(verdict("192.168.1.0-192.168.1.9"), ["refuses"]);
    assert.deepEqual(verdict(span, "192.168.1.250"), ["refuses"]);
    assert.deepEqual(verdict(span, "192.168.1.255"), ["warns"]);
    assert.deepEqual(verdict(span, null), ["warns"]);
  });

  it("is accepted as a prefix, whose ends Cilium leaves out", () => {
    assert.deepEqual([...verdict("192.168.1.240/28"), ...verdict("192.168.1.240-192.168.1.254")], []);
  });
});
