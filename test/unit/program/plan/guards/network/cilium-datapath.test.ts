import assert from "node:assert/strict";
import { datapathWarnings } from "../../../../../../src/program/plan/guards/network/cilium-datapath.ts";
import { check, deploy } from "../../images/site.ts";

describe("Cilium's values in a running cluster", () => {
  const cluster = (values: object) => ({ addons: { cilium: { values } } });
  const valuesOf = (values: object) => check(cluster(values)).plan.addons.find(({ name }) => name === "cilium").values;
  const mode = (datapathMode: string, more = {}) => ({ bpf: { datapathMode, ...more } });

  for (const [before, after, change] of [
    [{}, mode("netkit"), "from veth to netkit"],
    [mode("netkit"), {}, "from netkit to veth"],
    [{}, mode("auto"), "from veth to netkit"],
    [{}, mode("auto", { tproxy: true })],
    [{}, mode("veth")],
    [mode("netkit"), mode("netkit", { masquerade: true })],
  ]) {
    it(`${change ? "need" : "need no"} consent for ${JSON.stringify([before, after])}`, () => {
      const chart = { delivery: "direct", values: valuesOf(before) };
      const deployed = { ...deploy(cluster(before)), chartOf: (name) => (name === "cilium" ? chart : undefined) };
      const expected = new RegExp(change ?? "^$");
      assert.match(check(cluster(after), {}, deployed).problems.join(), expected);
      const { problems, plan } = check({ ...cluster(after), allowNetworkPluginChange: true }, {}, deployed);
      assert.deepEqual([problems, check(cluster(after)).problems], [[], []]);
      assert.match(datapathWarnings(deployed, plan.config, plan.addons).join(), expected);
    });
  }

  it("have no direct routes with tunnels, because the agent would not start", () => {
    assert.equal(valuesOf({}).autoDirectNodeRoutes, true);
    assert.equal(valuesOf({ routingMode: "tunnel" }).autoDirectNodeRoutes, false);
  });
});
