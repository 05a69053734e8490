import assert from "node:assert/strict";
import { importForeign } from "../../../../support/foreign.ts";
import { externalNetwork } from "../../../../support/site.ts";
import { generated, planned } from "../../../talos/config/planned.ts";

describe("a family that only pods and services have", () => {
  const ranges = { podSubnets: ["10.244.0.0/16", "fd00:244::/56"], serviceSubnets: ["10.96.0.0/16", "fd00:96::/112"] };

  it("comes after that of the nodes, and gets tunnels", () => {
    const network = { ...externalNetwork, ...ranges, serviceSubnets: ranges.serviceSubnets.toReversed() };
    const { podSubnets, serviceSubnets } = generated({ network, release: "next" }).cluster.network;
    assert.deepEqual({ podSubnets, serviceSubnets }, ranges);
    assert.match(
      JSON.stringify(planned({ network }).plan?.addons),
      /"routingMode":"tunnel","autoDirectNodeRoutes":false/,
    );
  });

  it("must be in both lists", () => {
    const { problems } = planned({ network: { ...externalNetwork, podSubnets: ranges.podSubnets } });
    assert.match(problems.join(), /^network\.podSubnets: has an address family that network\.serviceSubnets lacks/);
  });

  it("can only be IPv4 with another network plugin", () => {
    const network = { mode: "external", nodeSubnets: ["fd00:7::/64"], gateways: ["fd00:7::1"], ...ranges };
    assert.match(planned({ network }).problems.join(), /^network\.podSubnets: has an IPv4 entry/);
    assert.deepEqual(planned({ network, provided: ["cni"], addons: { cilium: false } }).problems, []);
  });

  it("is imported without a change", async () => {
    const nodes = [{ name: "one", address: "192.168.7.11/24" }];
    const spec = { endpoint: "https://192.168.7.11:6443", patches: [{ cluster: { network: ranges } }], nodes };
    const { error, changes, config } = await importForeign(spec);
    assert.deepEqual([error?.message, changes, config.network.podSubnets], [undefined, [], ranges.podSubnets]);
  });
});
