import assert from "node:assert/strict";
import type { ClusterPlan } from "../../../../src/program/plan/plan.ts";
import { planCase } from "../../program/plan/cases.ts";
import { check, deploy } from "../../program/plan/images/site.ts";
import { generated } from "../../talos/config/planned.ts";

const chart = { repository: "https://charts.example.net", version: "1.0.0" };
const plugin = { cilium: false, "gateway-api": false, net: { chart, provides: ["cni"] } };
const afterIn = ({ addons }: ClusterPlan) => Object.fromEntries(addons.map(({ name, after }) => [name, after]));

describe("an own add-on as the network plugin", () => {
  it("goes first without a mark if its chart is known and `provided` has cni", () => {
    const after = afterIn(planCase("calico-as-own-chart"));
    assert.deepEqual([after.calico, after.coredns, after["kubelet-csr-approver"]], [[], ["calico"], ["calico"]]);
  });

  it("only waits for the add-ons in its `after`, and is applied by Pulumi", () => {
    const addons = {
      ...plugin,
      net: { ...plugin.net, after: ["kinds"] },
      kinds: { chart },
      shop: { chart },
      flux: true,
    };
    const { plan, problems } = check({ addons, delivery: "flux" });
    assert.deepEqual(problems, []);
    assert.deepEqual(afterIn(plan), { kinds: [], net: ["kinds"], flux: ["net"], shop: ["flux"] });
    assert.deepEqual(
      plan.addons.map(({ delivery }) => delivery),
      ["direct", "direct", "direct", "flux"],
    );
    assert.equal(plan.addons[1]?.namespace.podSecurity, "privileged");
  });

  it("disables Flannel, but not kube-proxy", () => {
    const { cluster } = generated({ addons: plugin });
    assert.deepEqual([cluster.network.cni, cluster.proxy.disabled], [{ name: "none" }, undefined]);
  });

  it("needs Cilium to be disabled", () => {
    assert.match(
      check({ addons: { net: plugin.net } }).problems.join(),
      /both provide cni.*`cilium: false` under `addons`/,
    );
  });

  it("cannot replace Cilium or be removed in a running cluster, unless the change is allowed", () => {
    const withCilium = { ...deploy({}), chartOf: () => ({ delivery: "direct" }) };
    assert.match(check({ addons: plugin }, {}, withCilium).problems.join(), /^addons\.net\.provides: .*runs Cilium/);
    const running = { ...deploy({ addons: plugin }), hasOtherCni: true as const, cniAddon: "net" };
    assert.deepEqual(check({ addons: plugin }, {}, running).problems, []);
    const removed = { addons: { cilium: false }, provided: ["cni"] };
    assert.match(check(removed, {}, running).problems.join(), /^addons\.net: is the network plugin of the running/);
    assert.deepEqual(check({ ...removed, allowNetworkPluginChange: true }, {}, running).problems, []);
  });
});
