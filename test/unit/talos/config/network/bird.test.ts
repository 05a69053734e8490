import assert from "node:assert/strict";
import { birdDocument } from "../../../../../src/talos/config/network/bird.ts";
import { addressPlan, clusterConfig } from "../../fixtures.ts";

describe("BIRD's session with Cilium", () => {
  for (const [ciliumAddress, otherFamily] of [
    ["127.0.0.1", "ipv6"],
    ["::1", "ipv4"],
  ] as const) {
    it(`accepts ${otherFamily} routes with the next hop ${ciliumAddress}`, () => {
      const { bgp = assert.fail(), podSubnets } = addressPlan(clusterConfig({}), "sol");
      const node = { nodeName: "solwk01", asn: 4_210_101_021, routerId: "10.255.101.21", interface: "eth0" };
      const { configFiles } = birdDocument({
        ...node,
        bgp,
        loopbacks: [],
        announcedRanges: [...podSubnets],
        ciliumAddress,
      });
      const [{ content }] = configFiles as [{ content: string }];
      const [, session = ""] = content.split("protocol bgp cilium");
      assert.match(session, new RegExp(`${otherFamily} \\{\\s+extended next hop on;`));
    });
  }
});
