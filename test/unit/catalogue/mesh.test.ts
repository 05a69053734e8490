import assert from "node:assert/strict";
import { planAddons } from "../../../src/addons/plan/addon-plan.ts";
import { configOf, factsOf } from "../addons/facts.ts";
import { at, planned, refused } from "./planned.ts";

describe("catalogue: istio in ambient mode", () => {
  const mesh = { "istio-base": true, istiod: true, "istio-cni": true, "istio-ztunnel": true };

  it("installs all parts in order with a single label", () => {
    const { addons, problems } = planAddons(configOf({ labels: { istio: "ambient" } }), factsOf("sol"));
    assert.deepEqual(problems, []);
    assert.deepEqual(
      addons.filter(({ name }) => name.startsWith("istio")).map(({ name, after }) => [name, after]),
      [
        ["istio-base", []],
        ["istiod", ["cilium", "istio-base"]],
        ["istio-cni", ["istiod"]],
        ["istio-ztunnel", ["istio-cni"]],
      ],
    );
  });

  it("adapts Cilium to its plugin and to services, but only while it is enabled", () => {
    const { values } = planned("sol", "cilium", true, mesh);
    assert.deepEqual([at(values, "cni"), at(values, "socketLB")], [{ exclusive: false }, { hostNamespaceOnly: true }]);
    const without = planned("sol", "cilium");
    assert.deepEqual([at(without.values, "cni"), at(without.values, "socketLB")], [undefined, undefined]);
  });

  for (const [cluster, families, ipv6] of [
    ["sol", ["IPv6", "IPv4"], true],
    ["terra", ["IPv4"], false],
  ] as const) {
    it(`speaks ${families.join(" and ")} in ${cluster}`, () => {
      assert.deepEqual(at(planned(cluster, "istiod", true, mesh).values, "ipFamilies"), families);
      assert.equal(at(planned(cluster, "istio-cni", true, mesh).values, "ambient", "ipv6"), ipv6);
    });
  }

  it("reports missing parts", () => {
    assert.deepEqual(refused("sol", { "istio-ztunnel": true }), [
      "addons.istio-ztunnel: needs istiod, which no enabled add-on provides; enable istiod",
      "addons.istio-ztunnel: needs istio-cni, which no enabled add-on provides; enable istio-cni",
    ]);
  });
});
